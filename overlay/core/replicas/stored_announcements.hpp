// SPDX-License-Identifier: Apache-2.0
// A restarted voter does not know which committed runs were announced. It would hold an election only to
// announce them again. If the order channel's store has the last runs, an idle topic needs no election.
#pragma once

#include "overlay/effects/effects.hpp"

namespace boato {

class TopicState;
struct TopicRecord;

inline constexpr ReaderId announcements_reader{0xfffffffb};

// The topic must have a voter that has recovered its journal.
void read_last_announcements(TopicState& topic, Effects& fx);
void on_last_announcements(TopicState& topic, const TopicRecord& record, const ReadAnswer& answer);

}  // namespace boato
