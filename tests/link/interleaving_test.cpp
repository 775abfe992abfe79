// SPDX-License-Identifier: Apache-2.0
// Topics share a link.
#include "overlay/base/rng.hpp"
#include "overlay/wire/codec.hpp"
#include "overlay/wire/event_messages.hpp"
#include "tests/link/lab.hpp"

#include <gtest/gtest.h>

#include <map>

namespace boato::lab {
namespace {

class Interleaving : public ::testing::Test {
 protected:
  void connect(std::uint64_t listener_features = feature_interleaving) {
    from_.more_features = feature_interleaving;
    to_.more_features = listener_features;
    pair_.emplace(from_, to_).pump();
  }
  Link::Queued queue(std::uint64_t topic, std::size_t size, Flow flow = Flow::reliable, Time now = {}) {
    Buffer frame = pattern(size, ++count_);
    EXPECT_TRUE(wire::encode(wire::Repair{TopicTag{topic}}, frame));
    queued_[TopicTag{topic}].push_back(frame);
    return send(pair_->dialler, flow, frame, from_.slabs, now);
  }
  void carry(std::size_t bytes) {
    Buffer sealed(bytes);
    sealed.resize(pair_->dialler.fill(sealed));
    ASSERT_EQ(pair_->listener.receive(sealed, at(0), pair_->listener_got), CloseReason::none);
  }
  [[nodiscard]] std::map<TopicTag, std::vector<Buffer>> arrived() const {
    std::map<TopicTag, std::vector<Buffer>> frames;
    for (const auto& [flow, bytes] : pair_->listener_got.frames)
      frames[topic_of_frame(flow, bytes)].push_back(bytes);
    return frames;
  }

  Peer from_{1}, to_{2};
  std::optional<Pair> pair_;
  std::map<TopicTag, std::vector<Buffer>> queued_;
  std::uint32_t count_ = 0;
};

TEST_F(Interleaving, ASmallFramePassesMoreLongOnesThanThereAreLanes) {
  connect();
  for (std::uint64_t topic = 1; topic <= 6; ++topic) queue(topic, 400'000);
  carry(100'000);
  queue(9, 100);
  carry(100'000);
  EXPECT_EQ(arrived().size(), 1U);
  EXPECT_TRUE(arrived().contains(TopicTag{9}));
}

TEST_F(Interleaving, BusyTopicsGetSimilarShares) {
  connect();
  for (std::uint64_t topic = 1; topic <= 5; ++topic)
    for (int i = 0; i < 12; ++i) queue(topic, 40'000);
  carry(1'200'000);
  for (std::uint64_t topic = 1; topic <= 5; ++topic)
    EXPECT_GE(arrived()[TopicTag{topic}].size(), 3U) << topic;
}

TEST_F(Interleaving, EachTopicKeepsItsFramesAndTheirOrder) {
  connect();
  Rng rng{1};
  for (int i = 0; i < 400; ++i) {
    ASSERT_EQ(queue(1 + rng.below(7), 16 + rng.below(rng.chance(0.3) ? 60'000 : 500)), Link::Queued::ok);
    carry(64 + rng.below(18'000));
  }
  pair_->pump();
  EXPECT_TRUE(arrived() == queued_);
}

TEST_F(Interleaving, AFullAndOldBacklogRefusesOnlyItsOwnTopic) {
  from_.limits.queued_bytes_max.fill(100'100);
  connect();
  queue(1, 100'000, Flow::reliable, at(1));
  EXPECT_EQ(queue(1, 100, Flow::reliable, at(5000)), Link::Queued::lagging);
  EXPECT_EQ(queue(2, 100, Flow::reliable, at(5000)), Link::Queued::ok);
}

TEST_F(Interleaving, AnUnreliableFloodDropsItsOwnFrames) {
  connect();
  queue(2, 100, Flow::unreliable);
  for (int i = 0; i < 10; ++i) queue(1, 100'000, Flow::unreliable);
  EXPECT_EQ(queue(1, 100'000, Flow::unreliable), Link::Queued::dropped_oldest);
  pair_->pump();
  EXPECT_TRUE(arrived().contains(TopicTag{2}));
}

TEST_F(Interleaving, AnOlderReleaseGetsAllFramesInOrder) {
  connect(0);
  queue(1, 400'000);
  queue(2, 100);
  carry(100'000);
  EXPECT_TRUE(arrived().empty());
  pair_->pump();
  EXPECT_TRUE(arrived() == queued_);
}

}  // namespace

}  // namespace boato::lab
