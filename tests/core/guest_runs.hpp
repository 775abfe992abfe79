// SPDX-License-Identifier: Apache-2.0
// Three nodes in the lab, and guests that publish one event each, one after the other.
#pragma once

#include "tests/multicast/lab.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace boato::lab {

class GuestRuns {
 public:
  static constexpr std::size_t nodes = 3, guest = 3;  // `guest` is the index of the current guest

  // All nodes subscribe.
  GuestRuns(const CoreConfig& config, const Contract& contract) : lab{nodes + 1, config} {
    lab.kill(guest);
    lab.pass(std::chrono::seconds{5});
    for (std::size_t i = 0; i < nodes; ++i) {
      tag = lab.open(i, Use::subscribe, contract);
      lab.pass(std::chrono::seconds{1});
    }
    EXPECT_TRUE(lab.gather(tag));
    lab.pass(std::chrono::seconds{5});
  }

  // Passes time until the condition holds. False: it does not within 10 s.
  template <class Condition>
  bool until(Condition&& condition) {
    for (int i = 0; i < 1000 && !condition(); ++i) lab.pass(std::chrono::milliseconds{10});
    return condition();
  }

  void join(std::uint32_t key, Use use = Use::publish) {
    lab.start_guest(guest, key);
    const PeerCore& core = *lab.at(guest).core;
    ASSERT_TRUE(until([&] { return core.directory().find(tag) != nullptr; }));
    lab.open(guest, use);
    ASSERT_TRUE(until([&] { return core.topic_ready(tag); }));
  }

  // True if the event got a `stored` receipt.
  bool publish(const std::string& payload) {
    lab.publish(guest, tag, payload);
    const Lab::Peer& peer = lab.at(guest);
    return until([&] {
      return std::ranges::any_of(
          peer.taken, [&](const TakenNotice& t) { return t.stored() && t.last.raw() == peer.published; });
    });
  }

  void leave() {
    PeerCore& core = *lab.at(guest).core;
    until([&] { return !core.should_stay(lab.now()); });
    core.leave(lab.now());
    lab.settle(guest);
    lab.pass(std::chrono::milliseconds{5});
    lab.kill(guest);
  }

  // One whole run. Its payload is the number of the run, from 0.
  bool run(std::uint32_t key) {
    join(key);
    const bool stored = publish(std::to_string(runs++));
    leave();
    return stored;
  }

  Lab lab;
  TopicTag tag;
  std::uint64_t runs = 0;
};

}  // namespace boato::lab
