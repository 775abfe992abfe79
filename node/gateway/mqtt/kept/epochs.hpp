// SPDX-License-Identifier: Apache-2.0
// A gateway publishes in mqtt/kept under an epoch. A fence is an event that ends an epoch: the replicas
// commit no later event of it. Each epoch is a producer name, and its fence has a higher
// ProducerSequence::epoch.
#pragma once

#include "node/gateway/mqtt/kept/kept_log.hpp"

#include <set>

namespace boato::gateway::mqtt {

// The MQTT name of a fence. Its payload is "PEER EPOCH".
constexpr std::string_view fence_name = "$SYS/broker/fence";

class Epochs {
 public:
  using Done = std::function<void(const Result<void>&)>;

  Epochs(Context& context, KeptLog& kept) : context_{context}, kept_{kept} { on_fenced(current_); }

  // It is random, and never 0.
  [[nodiscard]] std::uint32_t current() const { return current_; }
  // For the next event of this gateway. The log must be open.
  [[nodiscard]] ProducerSequence next_sequence();
  // The log has ended this epoch of this gateway.
  void on_fenced(std::uint32_t epoch);
  void on_kept(const Message& message);
  // `done` runs, possibly at once, when the fence is committed. The log must be open.
  void fence(const PeerId& gateway, std::uint32_t epoch, Done done);

 private:
  void finish_fence(const std::string& name, const Result<Receipt>& receipt);

  Context& context_;
  KeptLog& kept_;
  std::uint32_t current_ = 0;
  std::string name_;  // of the current epoch
  std::uint64_t sequence_ = 0;
  std::map<std::string, std::vector<Done>> fencing_;
  std::set<std::string> fenced_;  // a cache
};

}  // namespace boato::gateway::mqtt
