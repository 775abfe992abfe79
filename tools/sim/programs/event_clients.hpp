// SPDX-License-Identifier: Apache-2.0
// The clients that publish events, and those that subscribe in every way.
#pragma once

#include "tools/sim/programs/client.hpp"
#include "tools/sim/programs/event_oracle.hpp"

namespace boato::sim {

// Declares the topic, or opens it if it exists.
ApiCall<Topic> declare_event_topic(PeerCommon& peer, const EventTopicSpec& spec, Signing signing);

class EventPublisher final : public Client {
 public:
  EventPublisher(const Context& context, EventOracle& oracle, const EventTopicSpec& topic)
      : Client{context}, oracle_{oracle}, spec_{topic} {}
  Async<> run() override;

 private:
  void publish(const Topic& topic);

  EventOracle& oracle_;
  const EventTopicSpec& spec_;
};

class EventSubscriber final : public Client {
 public:
  // `habits` chooses the kind of the subscription. It is the same for every process of the peer.
  EventSubscriber(const Context& context, EventOracle& oracle, const std::string& name, Rng habits);
  Async<> run() override;

 private:
  [[nodiscard]] bool is_member() const { return wanted_.topic && !wanted_.topic->group.empty(); }
  void choose_start(const std::string& name, Rng& habits);
  void on_item(const Item& item);
  Async<> poll();

  EventOracle& oracle_;
  Subscribed wanted_;
  SubscribeOptions options_;
  bool is_polled_ = false, is_slow_ = false;
  bool is_hasty_ = false;  // It subscribes when its process starts, before the peer has found anybody.
  Subscribed* reading_ = nullptr;
  Subscription subscription_;
};

}  // namespace boato::sim
