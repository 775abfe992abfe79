// SPDX-License-Identifier: Apache-2.0
// Estimates the memory of Proton's objects, which has no allocator hook, and charges it to their connection.
#pragma once

#include "node/gateway/amqp/memory.hpp"
#include "node/gateway/amqp/v1/encoding.hpp"

#include <proton/engine.h>

#include <unordered_map>

namespace boato::gateway::amqp::v1 {

class EngineMemory {
 public:
  explicit EngineMemory(MemoryAccount& account) : account_{account} {}

  // Proton reads this frame next. The result is the most by which the state can grow.
  [[nodiscard]] std::size_t on_frame(const Performative& frame);
  void on_event(pn_event_t* event);
  // The delivery buffers so many bytes.
  void on_buffered(const pn_delivery_t* delivery, std::size_t size);

 private:
  struct Peaks {
    std::size_t buffer = 0, outcome = 0;
  };

  void charge(const void* endpoint, std::size_t size);
  void discharge(const void* endpoint);
  [[nodiscard]] std::size_t outcome_bytes() const;

  MemoryAccount& account_;
  std::size_t frame_bytes_ = 0;  // of the last frame, when it is decoded
  std::unordered_map<const void*, std::size_t> endpoints_;
  // Proton keeps each delivery for reuse until the connection ends, and its buffers never shrink.
  std::unordered_map<const pn_delivery_t*, Peaks> deliveries_;
};

}  // namespace boato::gateway::amqp::v1
