// SPDX-License-Identifier: Apache-2.0
// The steps of map_overlay(). The health model runs them on its own survey.
#pragma once

#include <boato/topology.hpp>

#include "node/host/topology/roll_call.hpp"

namespace boato {

// The reports must answer Question::links and Question::leaves. It fills the peers and the silent nodes.
[[nodiscard]] OverlayMap assemble_map(const RollCall& roll, const Reports& reports);
// The reports must answer Question::topic_loads.
void add_topic_loads(std::vector<TopicInfo> topics, const Reports& reports, OverlayMap& map);
// Fills the cut nodes and single links. A peer repeats a test dial only if its last one is older than `age`.
void add_weak_points(const Peer& peer, Duration within, Duration age, OverlayMap& map);

}  // namespace boato
