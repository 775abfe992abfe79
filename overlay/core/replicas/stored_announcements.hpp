// SPDX-License-Identifier: Apache-2.0
// A restarted voter does not know which committed runs were announced. It would hold an election only to
// announce them again. If the order channel's store has the last runs, an idle topic needs no election.
//
// No member sends a restarted replica the announcements that it has stored. Its subscribers therefore get the
// last ones from the store: the voter's journal may lag behind them, and a former replica or a nominee has no
// voter.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/order/numbered_run.hpp"

#include <span>
#include <vector>

namespace boato {

class EarlyRuns;
class OrderVoter;
class TopicState;
struct TopicRecord;

inline constexpr ReaderId announcements_reader{0xfffffffb};

// False: the store has none, so no answer follows.
bool read_last_announcements(const TopicState& topic, Effects& fx);
// `early` gets the runs of senders that are no voters by this record.
[[nodiscard]] std::vector<NumberedRun> announced_runs_in(const ReadAnswer& answer, const TopicRecord& record,
                                                         EarlyRuns& early);
void skip_announced_runs(OrderVoter& voter, std::span<const NumberedRun> announced);

}  // namespace boato
