// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/stopped_nodes.hpp"

#include <algorithm>
#include <utility>

namespace boato {

bool StoppedNodes::awaits_refusals(Time now, Time since) {
  bool waits = false;
  std::map<PeerId, Probe> earlier = std::exchange(probes_, {});
  for (const NodeEntry* node : peer_.reach.stopped_deciders()) {
    if (peer_.links.find(node->id)) continue;
    Probe& probe = probes_[node->id] = earlier[node->id];
    if (probe.refused_at >= since) continue;
    waits = true;
    if (probe.dialled_at < since) {
      probe.dialled_at = now;
      peer_.dial_node(*node);
    } else if (now - probe.dialled_at >= peer_.config.name_lookup_within) {
      peer_.reach.set_stopped_nodes_silent(true);
    }
  }
  return waits && !peer_.reach.is_out_of_touch(now);
}

void StoppedNodes::on_dial_failed(Time now, const DialWish& dial) {
  const auto probe = probes_.find(dial.peer);
  if (probe == probes_.end() || !dial.vacant) return;
  probe->second.refused_at = now;
  const auto has_refused = [](const auto& each) { return each.second.refused_at >= each.second.dialled_at; };
  if (std::ranges::all_of(probes_, has_refused)) peer_.reach.set_stopped_nodes_silent(false);
}

}  // namespace boato
