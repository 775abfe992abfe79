// SPDX-License-Identifier: Apache-2.0
// Plays the applications that open topics, subscribe and filter. A request to a peer that is down takes
// effect when the peer starts. This class checks one rule:
//   open   A core does not reject a valid request to open a topic.
#pragma once

#include "tools/sim/checkers/checkers.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/world/stepper.hpp"

#include <cstdint>
#include <string>

namespace boato::sim {

class TopicClients {
 public:
  TopicClients(Cluster& cluster, Checkers& checkers, Stepper& stepper)
      : cluster_{cluster}, ghost_{checkers.ghost()}, reporter_{checkers.reporter()}, stepper_{stepper} {}

  void open(std::uint32_t index, std::uint32_t topic, Use use);
  void subscribe_pattern(std::uint32_t index, const std::string& pattern);
  // Ends all uses of the topic.
  void close(std::uint32_t index, std::uint32_t topic);
  void set_filter(std::uint32_t index, std::uint32_t topic, const Filter& filter);
  // Gives the peer a random new value of the attribute that targets select by.
  void change_attribute(std::uint32_t index);

  // The caller of the following functions finishes the peer's step.
  void on_start(const SimPeer& peer);
  // Opens every topic that the SubscriptionTable lists for the peer.
  void open_listed(const SimPeer& peer);
  // Sets the peer's interest to the filters of its subscription and its history readers.
  void update_interest(const SimPeer& peer, const TopicUse& use);

 private:
  [[nodiscard]] bool may_create(const SimPeer& peer, const SimTopic& topic) const;
  [[nodiscard]] bool may_open(const SimPeer& peer, const SimTopic& topic, Time requested) const;
  void open_when_allowed(const SimPeer& peer, const TopicUse& use, Time requested);
  void open_now(const SimPeer& peer, const TopicUse& use, Use purpose);
  void record_creation(const SimTopic& topic, TopicTag tag);
  void apply_filter(const SimPeer& peer, const TopicUse& use);

  Cluster& cluster_;
  Ghost& ghost_;
  Reporter reporter_;
  Stepper& stepper_;
};

}  // namespace boato::sim
