// SPDX-License-Identifier: Apache-2.0
// Collects the reports of peers, for the health model and the console.
#pragma once

#include <boato/peer.hpp>

#include "node/host/inspect/node_report.hpp"
#include "node/host/inspect/noted_problem.hpp"
#include "node/util/units.hpp"

#include <map>
#include <set>
#include <span>

namespace boato {

struct Reports {
  std::map<PeerId, report::Node> by_peer;
  std::set<PeerId> unable;  // they run an older release
};

// Only linked peers are asked. Peer::survey makes those links.
[[nodiscard]] Reports collect_reports(const Peer& peer, std::map<PeerId, report::Question> questions,
                                      Duration within);
// The time that a parent gives its leaves, so that its own report arrives `within`.
[[nodiscard]] inline report::LeafQuestion leaf_time(Duration within) {
  return {static_cast<std::uint64_t>(std::max<Duration::rep>(bounded(within).count() / 4 * 3, 1))};
}
// The timeline of this peer records the problems that a survey has found, and the end of the others.
void note_problems(const Peer& peer, const std::vector<NotedProblem>& problems);
// Dials these nodes, and reports those as down that cannot be reached. It does not wait.
void probe_silent_nodes(const Peer& peer, std::span<const PeerId> nodes);
// The gateways that this peer's report lists, and the use of all their limits.
void report_gateways(const Peer& peer, std::vector<report::Gateway> gateways,
                     std::vector<report::Limit> limits);

}  // namespace boato
