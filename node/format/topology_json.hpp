// SPDX-License-Identifier: Apache-2.0
// The JSON of maps, traces and timelines. docs/control.md describes it.
#pragma once

#include <boato/topology.hpp>

#include "node/util/json.hpp"

#include <vector>

namespace boato {

[[nodiscard]] Json ids_json(const std::vector<PeerId>& ids);
[[nodiscard]] Json to_json(const NamedPeer& peer);
[[nodiscard]] Json to_json(const std::vector<NamedPeer>& peers);
[[nodiscard]] Json to_json(const Topology& view);
// The keys that a link has in addition to those of Topology::Link.
[[nodiscard]] Json load_json(const MapLink& link);
[[nodiscard]] Json to_json(const OverlayMap& map);
// The keys `cut_nodes` and `single_links`.
[[nodiscard]] Json weak_points_json(const OverlayMap& map);
[[nodiscard]] Json to_json(const EventTree& tree);
// One item for each member of the topic, each subscriber and each silent peer.
[[nodiscard]] std::vector<Json> trace_items(const EventTree& tree);
[[nodiscard]] Json to_json(const Timeline& timeline);

}  // namespace boato
