// SPDX-License-Identifier: Apache-2.0
// Steps and questions that the tests of topic lifecycle and receipts share.
#pragma once

#include "tests/multicast/lab.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace boato::lab {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

inline constexpr std::size_t overlay_size = 4;

inline bool was_told(const Lab::Peer& peer, TopicNotice::Kind kind) {
  return std::ranges::count(peer.notices, kind, &TopicNotice::kind) > 0;
}

inline bool has_receipt(const Lab::Peer& peer, std::uint64_t seq) {
  return std::ranges::any_of(
      peer.taken, [&](const TakenNotice& t) { return t.first.raw() <= seq && seq <= t.last.raw(); });
}

inline std::vector<std::uint64_t> ids_of(const Lab::Peer& peer) {
  std::vector<std::uint64_t> ids;
  ids.reserve(peer.got.size());
  for (const Got& got : peer.got) ids.push_back(got.seq);
  return ids;
}

inline void hold_back_gossip(Lab& lab) {
  lab.drop = [](const Lab::Packet&, wire::Kind kind) {
    return kind >= wire::Kind::topic_push && kind <= wire::Kind::directory_ranges;
  };
}

// Peer 1 subscribes to an implicit topic, and peer 2 publishes its first event there.
inline TopicTag use_implicit_topic(Lab& lab) {
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(1, Use::subscribe);
  lab.pass(seconds{1});
  lab.open(2, Use::publish);
  EXPECT_TRUE(lab.gather(tag));
  lab.publish(2, tag, "first");
  lab.pass(seconds{1});
  return tag;
}

}  // namespace boato::lab
