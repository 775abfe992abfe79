// SPDX-License-Identifier: Apache-2.0
// The release of idle streams and unused implicit topics, on whole cores in virtual time.
#include "tests/multicast/lab.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

namespace boato::lab {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

// Longer than the default retention and the lease that follows it.
constexpr Duration until_ended = minutes{16};

// Returns the event's number in its stream.
std::uint64_t publish_next(Lab& lab, std::size_t peer, TopicTag tag, std::string_view payload) {
  lab.at(peer).published = lab.at(peer).core->last_published(tag).raw();
  lab.publish(peer, tag, payload);
  return lab.at(peer).published;
}

bool release(Lab& lab, std::size_t peer, TopicTag tag) {
  const bool released = !lab.at(peer).core->release_idle(lab.now(), {&tag, 1}).empty();
  lab.settle(peer);
  return released;
}

// Peer 0 publishes one event and releases the topic after the retention.
TopicTag publish_and_release(Lab& lab) {
  const TopicTag tag = lab.open(0, Use::publish);
  EXPECT_TRUE(lab.gather(tag));
  publish_next(lab, 0, tag, "first");
  lab.pass(minutes{10});
  EXPECT_TRUE(release(lab, 0, tag));
  return tag;
}

std::size_t records_in(Lab& lab) {
  std::size_t records = 0;
  for (std::size_t i = 0; i < lab.size(); ++i) records += lab.at(i).core->directory().size();
  return records;
}

std::vector<std::string> payloads_at(Lab& lab, std::size_t peer) {
  std::vector<std::string> payloads;
  for (const Got& got : lab.at(peer).got) payloads.push_back(got.payload);
  return payloads;
}

void subscribe_to_all(Lab& lab, std::size_t peer) {
  ASSERT_TRUE(lab.at(peer).core->subscribe_pattern(lab.now(), "#"));
  lab.settle(peer);
}

CoreConfig room_for(std::size_t topics) {
  CoreConfig config;
  config.topics_max = topics;
  return config;
}

TEST(Release, APublisherKeepsATopicForItsRetention) {
  Lab lab{2};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::publish);
  publish_next(lab, 0, tag, "x");
  lab.pass(minutes{9});
  EXPECT_FALSE(release(lab, 0, tag));
  lab.pass(minutes{1});
  EXPECT_TRUE(release(lab, 0, tag));
  EXPECT_FALSE(lab.at(0).core->topic(tag));
}

TEST(Release, UnacknowledgedEventsAndDeclaredTopicsStayInACrowdedPeer) {
  Lab lab{2, room_for(2)};
  lab.pass(seconds{5});
  const TopicTag tag = lab.all_subscribe(0);
  const TopicTag declared = lab.open(0, Use::publish, Contract{}, "declared");
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind >= wire::Kind::cast; };
  publish_next(lab, 0, tag, "x");
  lab.pass(seconds{6});
  EXPECT_FALSE(release(lab, 0, tag));
  EXPECT_FALSE(release(lab, 0, declared));

  lab.drop = nullptr;
  lab.pass(seconds{30});
  EXPECT_TRUE(release(lab, 0, tag));
}

TEST(Release, AnUnusedTopicEndsEverywhereAlthoughAPatternMatchesIt) {
  Lab lab{4};
  lab.pass(seconds{5});
  subscribe_to_all(lab, 1);
  subscribe_to_all(lab, 2);
  const TopicTag tag = publish_and_release(lab);
  lab.pass(minutes{6});
  EXPECT_EQ(records_in(lab), 0U);
  EXPECT_FALSE(lab.at(1).core->topic(tag));

  EXPECT_EQ(publish_next(lab, 0, lab.open(0, Use::publish), "second"), 2U);
  lab.pass(seconds{3});
  EXPECT_THAT(payloads_at(lab, 1), ElementsAre("first", "second"));
  EXPECT_THAT(lab.at(1).gaps, IsEmpty());
}

TEST(Release, NewcomersDoNotKeepARecordAlive) {
  Lab lab{2};
  lab.pass(seconds{5});
  lab.at(0).core->close_topic(lab.now(), lab.open(0, Use::subscribe), Use::subscribe);
  lab.settle(0);
  for (int i = 0; i < 5; ++i) {
    lab.pass(seconds{40});
    lab.add();
  }
  lab.pass(seconds{5});
  EXPECT_EQ(records_in(lab), 0U);
}

TEST(Release, ASubscriberKeepsTheRecordAtEveryPeerUntilItHasCrashed) {
  Lab lab{4};
  lab.pass(seconds{5});
  lab.open(3, Use::subscribe);
  lab.pass(seconds{1});
  for (int i = 0; i < 200; ++i) {
    lab.pass(seconds{5});
    ASSERT_EQ(records_in(lab), lab.size()) << i;
  }
  lab.kill(3);
  lab.pass(until_ended);
  EXPECT_EQ(records_in(lab), 1U);  // the crashed peer's own
}

TEST(Release, ARecordWithAMemberOfTheOldReleaseStays) {
  Lab lab{2};
  lab.pass(seconds{5});
  lab.at(1).self.flags = 0;  // the first release
  lab.open(1, Use::subscribe);
  lab.pass(seconds{1});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::topic_push; };
  lab.pass(until_ended);
  EXPECT_EQ(records_in(lab), 2U);
}

TEST(Release, AResumedStreamReachesOldAndNewSubscribersWithoutAGap) {
  Lab lab{3};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(1, Use::subscribe);
  lab.pass(seconds{1});
  publish_and_release(lab);
  lab.pass(seconds{5});
  lab.open(2, Use::subscribe);
  ASSERT_TRUE(lab.gather(tag));

  EXPECT_EQ(publish_next(lab, 0, lab.open(0, Use::publish), "second"), 2U);
  lab.pass(seconds{3});
  EXPECT_THAT(payloads_at(lab, 1), ElementsAre("first", "second"));
  EXPECT_THAT(payloads_at(lab, 2), ElementsAre("second"));
}

class ResumedStream : public ::testing::TestWithParam<std::string_view> {};

// No member can tell the subscriber where the stream stands.
TEST_P(ResumedStream, StartsAtOnceForASubscriberThatCameMeanwhile) {
  Lab lab{3};
  lab.pass(seconds{5});
  const TopicTag tag = publish_and_release(lab);
  lab.pass(seconds{5});
  ASSERT_TRUE(lab.at(1).core->open_topic(lab.now(), "t", {}, Use::subscribe, {.interest = GetParam()}));
  lab.settle(1);
  ASSERT_TRUE(lab.gather(tag));

  EXPECT_EQ(publish_next(lab, 0, lab.open(0, Use::publish), "second"), 2U);
  lab.pass(seconds{3});
  EXPECT_THAT(payloads_at(lab, 1), ElementsAre("second"));
  lab.pass(minutes{3});
  EXPECT_THAT(lab.at(1).gaps, IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(Filters, ResumedStream, ::testing::Values("TRUE", "x IS NULL"));

TEST(Release, AReleasedStreamContinuesInTheTopicThatIsDeclaredInItsPlace) {
  for (const Contract& contract : {Contract{.order = Order::causal}, Contract{.order = Order::total}}) {
    Lab lab{3};
    lab.pass(seconds{5});
    const TopicTag tag = publish_and_release(lab);
    lab.pass(seconds{5});
    lab.open(1, Use::subscribe, contract);
    ASSERT_TRUE(lab.gather(tag));
    lab.pass(seconds{5});

    EXPECT_EQ(publish_next(lab, 0, lab.open(0, Use::publish), "second"), 2U);
    lab.pass(seconds{10});
    EXPECT_THAT(payloads_at(lab, 1), ElementsAre("second")) << to_string(contract.order);
  }
}

TEST(Release, ShortLivedNamesPassThroughASmallTableAndAllReachAPattern) {
  constexpr std::size_t names = 50, room = 32;
  Lab lab{2, room_for(room)};
  lab.pass(seconds{5});
  subscribe_to_all(lab, 1);
  std::vector<TopicTag> unused;
  for (std::size_t i = 0; i < names; ++i) {
    unused.push_back(lab.open(0, Use::publish, {}, "job/" + std::to_string(i)));
    publish_next(lab, 0, unused.back(), "x");
    lab.pass(seconds{15});
    for (const TopicTag tag : lab.at(0).core->release_idle(lab.now(), unused)) std::erase(unused, tag);
    lab.settle(0);
    ASSERT_LE(records_in(lab), 2 * room);
  }
  EXPECT_EQ(lab.at(1).got.size(), names);
  EXPECT_THAT(lab.at(1).gaps, IsEmpty());
}

TEST(Release, APatternOpensATopicLaterWhenThereIsRoom) {
  Lab lab{2, room_for(1)};
  lab.pass(seconds{5});
  const TopicTag other = lab.open(1, Use::subscribe, Contract{}, "boato/other");
  subscribe_to_all(lab, 1);
  publish_next(lab, 0, lab.open(0, Use::publish), "x");
  lab.pass(seconds{10});
  ASSERT_THAT(lab.at(1).got, IsEmpty());

  lab.at(1).core->close_topic(lab.now(), other, Use::subscribe);
  lab.settle(1);
  lab.pass(seconds{10});
  EXPECT_THAT(payloads_at(lab, 1), ElementsAre("x"));
}

TEST(Release, AFullDirectoryReportsTheTopicThatItRefuses) {
  CoreConfig config;
  config.directory.records_max = 1;
  Lab lab{2, config};
  lab.pass(seconds{5});
  lab.open(0, Use::publish, {}, "one");
  lab.open(1, Use::publish, {}, "two");
  lab.pass(seconds{1});
  EXPECT_TRUE(std::ranges::any_of(lab.at(1).notices, [](const TopicNotice& notice) {
    return notice.kind == TopicNotice::Kind::over_limit && notice.number == 1 && notice.text == "one";
  }));
}

TEST(Release, AGuestKeepsItsEntryMemberAndFindsAnotherWhenThatLeaves) {
  Lab lab{3};
  lab.pass(seconds{5});
  const TopicTag tag = lab.open(0, Use::publish);
  lab.pass(seconds{1});
  const std::size_t guest = lab.add(wire::flag_guest);
  lab.pass(seconds{5});
  lab.open(guest, Use::publish);
  ASSERT_TRUE(lab.gather(tag));
  lab.open(1, Use::subscribe);
  lab.pass(minutes{9});
  publish_next(lab, guest, tag, "through the first");
  lab.pass(minutes{2});
  EXPECT_FALSE(release(lab, 0, tag));

  lab.pass(minutes{9});
  ASSERT_TRUE(release(lab, 0, tag));
  lab.pass(seconds{5});
  publish_next(lab, guest, tag, "through another");
  lab.pass(seconds{5});
  EXPECT_THAT(payloads_at(lab, 1), ElementsAre("through the first", "through another"));
}

}  // namespace
}  // namespace boato::lab
