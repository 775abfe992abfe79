// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/engine_memory.hpp"

#include <algorithm>

namespace boato::gateway::amqp::v1 {
namespace {

constexpr std::size_t value_footprint = 96, session_footprint = 2048, link_footprint = 6144;
// It includes an ordinary tag and outcome.
constexpr std::size_t delivery_footprint = 2048;

void raise_peak(Meter& meter, std::size_t& peak, std::size_t size) {
  if (size > peak) meter.add(size - std::exchange(peak, size));
}

}  // namespace

std::size_t EngineMemory::outcome_bytes() const {
  return frame_bytes_ - std::min(frame_bytes_, delivery_footprint);
}

// Each delivery that a disposition names gets a copy of the outcome.
std::size_t EngineMemory::on_frame(const Performative& frame) {
  frame_bytes_ = frame.values * value_footprint + 2 * frame.bytes;
  return frame_bytes_ + outcome_bytes() * std::min(frame.deliveries, deliveries_.size());
}

void EngineMemory::charge(const void* endpoint, std::size_t size) {
  endpoints_[endpoint] += size;
  account_.state.add(size);
}

void EngineMemory::discharge(const void* endpoint) {
  if (const auto entry = endpoints_.extract(endpoint)) account_.state.remove(entry.mapped());
}

void EngineMemory::on_buffered(const pn_delivery_t* delivery, std::size_t size) {
  raise_peak(account_.buffers, deliveries_[delivery].buffer, delivery_footprint + size);
}

void EngineMemory::on_event(pn_event_t* event) {
  switch (pn_event_type(event)) {
    case PN_CONNECTION_REMOTE_OPEN: return account_.state.add(frame_bytes_);
    case PN_SESSION_REMOTE_OPEN: return charge(pn_event_session(event), session_footprint);
    case PN_SESSION_REMOTE_CLOSE: return charge(pn_event_session(event), frame_bytes_);
    case PN_SESSION_FINAL: return discharge(pn_event_session(event));
    // The answer has a copy of both termini.
    case PN_LINK_REMOTE_OPEN: return charge(pn_event_link(event), link_footprint + 2 * frame_bytes_);
    case PN_LINK_REMOTE_CLOSE:
    case PN_LINK_REMOTE_DETACH: return charge(pn_event_link(event), frame_bytes_);
    case PN_LINK_FINAL: return discharge(pn_event_link(event));
    case PN_DELIVERY:
      on_buffered(pn_event_delivery(event), 0);
      return raise_peak(account_.state, deliveries_[pn_event_delivery(event)].outcome, outcome_bytes());
    default: return;
  }
}

}  // namespace boato::gateway::amqp::v1
