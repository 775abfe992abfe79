// SPDX-License-Identifier: Apache-2.0
// The first step of every question to the whole overlay: it finds the peers, and links to them.
#pragma once

#include <boato/nodes.hpp>
#include <boato/peer.hpp>

#include "node/host/api/reports.hpp"

#include <map>
#include <vector>

namespace boato {

struct RollCall {
  std::vector<NodeInfo> nodes;  // The register.
  std::vector<Topology> views;  // Of the peers that have answered. Empty: the peer is closed.
  Duration within{};            // The time for a further round, which grows with the overlay.

  [[nodiscard]] std::map<PeerId, report::Question> to_all(const report::Question& question) const;
};

[[nodiscard]] RollCall call_roll(const Peer& peer, Duration within, const SurveyTopic& topic = {});

}  // namespace boato
