// SPDX-License-Identifier: Apache-2.0
// A subscriber that lacks an event cannot tell whether its filter has rejected it, or whether the event is
// older than the subscription. A copy of the event elsewhere can.
#pragma once

#include "node/host/topology/trace_assembly.hpp"

namespace boato {

// Fills TracedEvent::held and TracedEvent::rejections from a peer's cache, or else from the replicas'
// history.
void examine_event(const Peer& peer, report::TraceQuestion question, Duration within, TraceAnswers& answers);

}  // namespace boato
