// SPDX-License-Identifier: Apache-2.0
// Joins the answers about one event into a verdict for every subscriber, also for those that did not answer.
#pragma once

#include "node/host/topology/roll_call.hpp"
#include "node/host/topology/verdict.hpp"

#include <functional>

namespace boato {

struct TraceAnswers {
  RollCall roll;
  Reports reports;
  TracedEvent event;
  // Why a peer may not read the topic, by the asker's access rules. Empty if it may.
  std::function<std::string(const PeerId&)> lacks_right;
};

// Fills the peers, the subscribers and the silent nodes.
void assemble_trace(const TraceAnswers& answers, EventTree& tree);

}  // namespace boato
