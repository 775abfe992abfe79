// SPDX-License-Identifier: Apache-2.0
// The programs of a world about identity. A device publishes. A server reads the devices' topics from their
// beginning, and creates and uses the topic that the stage names.
#pragma once

#include "tools/sim/identity/identity_oracle.hpp"
#include "tools/sim/identity/identity_plan.hpp"
#include "tools/sim/process/program.hpp"
#include "tools/sim/world/world.hpp"

#include <map>

namespace boato::sim {

// What the programs and the episodes share.
struct IdentityStage {
  template <class T>
  using ByPeerAndTopic = std::map<std::uint32_t, std::array<T, device_topics.size()>>;

  World& world;
  IdentityOracle oracle;
  bool devices_publish = false;
  std::string new_topic{};                             // empty: none
  ByPeerAndTopic<EventNumber> last_accepted{};         // by a device's data folder
  ByPeerAndTopic<IdentityOracle::Reading> readings{};  // of a server's current subscription
};

inline constexpr Duration identity_call_within = std::chrono::seconds{5};

[[nodiscard]] inline Bytes bytes_of(const EventPayload& payload) {
  return std::as_bytes(std::span{&payload, 1});
}
// Its number is 0 if the bytes are something else.
[[nodiscard]] EventPayload payload_in(Bytes bytes);

class IdentityProgram : public Program {
 public:
  // `topic` is an index of device_topics.
  IdentityProgram(IdentityStage& stage, PeerCommon& peer, std::uint32_t index, std::size_t topic)
      : Program{peer}, stage_{stage}, index_{index}, topic_{topic} {}

 protected:
  // Waits until the topic exists.
  Async<Topic> find_topic();
  void log(const std::string& text) const { stage_.world.trace().log(index_, text); }

  IdentityStage& stage_;
  const std::uint32_t index_;
  const std::size_t topic_;
  const std::string name_{device_topics.at(topic_)};
};

// An event has one receipt, so the device asks in turn for that of its outbox and for that of the replicas.
class DevicePublisher final : public IdentityProgram {
 public:
  using IdentityProgram::IdentityProgram;
  Async<> run() override;

 private:
  // False: the topic has ended.
  bool publish(const Topic& topic);
  void on_accepted(EventNumber event);

  EventNumber last_ = stage_.last_accepted[index_].at(topic_);
  bool asks_replicas_ = false;
};

class ServerReader final : public IdentityProgram {
 public:
  using IdentityProgram::IdentityProgram;
  Async<> run() override;

 private:
  void on_item(const Item& item);

  bool has_topic_ended_ = false;
};

class TopicFounder final : public Program {
 public:
  TopicFounder(IdentityStage& stage, PeerCommon& peer) : Program{peer}, stage_{stage} {}
  Async<> run() override;

 private:
  void publish(const Topic& topic);

  IdentityStage& stage_;
  std::string used_;  // the new topic in which it has a receipt, or awaits one
};

}  // namespace boato::sim
