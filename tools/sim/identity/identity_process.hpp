// SPDX-License-Identifier: Apache-2.0
// The applications of a world about identity. A device publishes. A server reads the devices' topics from
// their beginning, and creates and uses the topic that the stage names.
#pragma once

#include "tools/sim/identity/identity_oracle.hpp"
#include "tools/sim/identity/identity_plan.hpp"
#include "tools/sim/world/world.hpp"

#include <map>
#include <optional>

namespace boato::sim {

// What the applications and the episodes share.
struct IdentityStage {
  World& world;
  IdentityOracle oracle;
  bool devices_publish = false;
  std::string new_topic{};  // empty: none
  // By device and topic: the last event that its data folder has accepted.
  std::map<std::uint32_t, std::array<EventNumber, device_topics.size()>> last_accepted{};
};

// Publishes one event, and returns its number in the peer's stream. Empty: the topic has no room.
std::optional<Seq> publish_payload(World& world, PeerCore& core, Time now, TopicTag topic,
                                   const EventPayload& payload);
// The payloads of a batch, or of the delivered part of one.
[[nodiscard]] std::vector<EventPayload> payloads_of(Bytes batch, std::size_t first = 0,
                                                    std::size_t count = SIZE_MAX);

class IdentityProcess : public Application {
 public:
  IdentityProcess(IdentityStage& stage, std::uint32_t peer)
      : stage_{stage}, peer_{peer}, core_{stage.world.peer(peer).core()} {}

  [[nodiscard]] Time next_deadline() const final { return tick_at_; }
  void finish(Time /*now*/) final { tick_at_ = never; }
  void on_end() final {}

 protected:
  IdentityStage& stage_;
  const std::uint32_t peer_;
  PeerCore& core_;
  Time tick_at_{};
};

class DeviceProcess final : public IdentityProcess {
 public:
  DeviceProcess(IdentityStage& stage, std::uint32_t peer);

  void on_delivery(Time /*now*/, const Delivery& /*delivery*/) override {}
  void on_notice(const TopicNotice& notice) override;
  void on_ordered(Time now, const OrderedNotice& ordered) override;
  bool on_taken(const TakenNotice& taken) override;
  void run(Time now) override;

 private:
  struct Outlet {
    std::optional<TopicTag> tag{};
    std::map<Seq, EventNumber> events{};
    Seq accepted{};
    EventNumber last = 0;
  };

  void on_stored(TopicTag topic, Seq first, Seq last);

  std::array<Outlet, device_topics.size()> outlets_;
};

class ServerProcess final : public IdentityProcess {
 public:
  using IdentityProcess::IdentityProcess;

  void on_delivery(Time now, const Delivery& delivery) override;
  void on_notice(const TopicNotice& notice) override;
  void on_ordered(Time now, const OrderedNotice& ordered) override;
  bool on_taken(const TakenNotice& taken) override;
  void run(Time now) override;

  [[nodiscard]] const IdentityOracle::Reading& reading(std::size_t topic) const {
    return readers_.at(topic).reading;
  }
  // The last own event of the topic that has the receipt `stored`.
  [[nodiscard]] Seq stored(TopicTag topic) const {
    return stored_.contains(topic) ? stored_.at(topic) : Seq{};
  }

 private:
  struct Reader {
    std::optional<TopicTag> tag{};
    std::optional<ReaderId> id{};
    IdentityOracle::Reading reading{};
  };

  void use_new_topic(Time now);

  std::array<Reader, device_topics.size()> readers_;
  std::map<TopicTag, Seq> stored_;
  std::string used_;  // the new topic to which it has published
};

}  // namespace boato::sim
