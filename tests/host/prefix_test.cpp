// SPDX-License-Identifier: Apache-2.0
// Prefix topics and the release of idle topics, through the public API.
#include "overlay/membership/directory.hpp"
#include "tests/host/lab.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <set>
#include <string>
#include <thread>

namespace boato {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

Receipt publish_and_wait(Topic& topic, std::string_view text) {
  const auto published = topic.publish(bytes(text));
  const auto receipt = published ? published->wait(patience) : published.error();
  EXPECT_TRUE(receipt.has_value()) << text << ": " << receipt.error().detail;
  return receipt ? *receipt : Receipt{};
}

TEST(PrefixTopic, DeliversManyNamesWithOneRecord) {
  constexpr std::size_t names = 2000;
  Peer a = started();
  Topic prefix = opened(a, "dev/#", Contract{});
  Peer b = joined(a);
  Heard all, one;
  auto pattern = b.subscribe("+/+/temp", {}, all.handler());
  auto exact = b.subscribe("dev/7/temp", {}, one.handler());
  ASSERT_TRUE(all.wait_status(Status::Kind::ready) && one.wait_status(Status::Kind::ready));
  ASSERT_TRUE(prefix.wait_members(1, patience));

  ASSERT_TRUE(opened(a, "dev/7/fan").publish(bytes("other")));
  for (std::size_t i = 0; i < names; ++i)
    ASSERT_TRUE(opened(a, "dev/" + std::to_string(i) + "/temp").publish(bytes(std::to_string(i))));

  for (const Event& event : all.events(names))
    ASSERT_EQ(event.topic(), "dev/" + std::string{event.text()} + "/temp");
  EXPECT_THAT(texts(one.events(1)), ElementsAre("7"));
  EXPECT_THAT(all.gaps(), IsEmpty());
  EXPECT_EQ(a.topics().size() + b.topics().size(), 2U);
  EXPECT_EQ(code(prefix.publish(bytes("x"))), Errc::bad_name);
}

TEST(PrefixTopic, AnOpenHandleAndASubscriptionMoveToItAndBack) {
  Peer a = started();
  Heard heard;
  auto early = a.subscribe("dev/1", {}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));
  Topic device = opened(a, "dev/1");
  publish_and_wait(device, "implicit");

  opened(a, "dev/#", Contract{.order = Order::total});
  ASSERT_TRUE(heard.wait_status(Status::Kind::topic_refused));
  EXPECT_EQ(publish_and_wait(device, "ordered").number, 1U);
  EXPECT_EQ(device.contract().domain, "dev/#");
  EXPECT_THAT(texts(heard.events(2)), ElementsAre("implicit", "ordered"));

  ASSERT_TRUE(a.remove_topic("dev/#"));
  EXPECT_EQ(code(device.publish(bytes("x"))), Errc::closed);
  Topic again = opened(a, "dev/1");
  publish_and_wait(again, "implicit again");
  EXPECT_THAT(texts(heard.events(3)), ElementsAre("implicit", "ordered", "implicit again"));
}

TEST(PrefixTopic, ABusyPublisherKeepsItsOrderWhileItMoves) {
  Peer a = started();
  Topic device = opened(a, "dev/1");
  std::atomic<bool> is_declared{false};
  std::uint64_t sent = 0;
  std::thread publisher{[&] {
    while (!is_declared) ASSERT_TRUE(device.publish(bytes(std::to_string(++sent))));
  }};
  opened(a, "dev/#", Contract{.order = Order::total});
  is_declared = true;
  publisher.join();
  publish_and_wait(device, std::to_string(++sent));

  Heard stored;
  auto history = a.subscribe("dev/1", {.from = Start::number(1)}, stored.handler());
  const std::vector<std::string> first = texts(stored.events(1));
  ASSERT_FALSE(first.empty());
  std::vector<std::string> expected;
  for (std::uint64_t n = std::stoull(first.front()); n <= sent; ++n) expected.push_back(std::to_string(n));
  EXPECT_EQ(texts(stored.events(expected.size())), expected);
}

TEST(PrefixTopic, ASubscriberStillHearsAPublisherThatDoesNotKnowIt) {
  Peer a = started();
  Topic device = opened(a, "dev/1");
  opened(a, "dev/#", Contract{});
  Heard heard;
  auto late = a.subscribe("dev/1", {}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));

  // Such a publisher sends in the implicit topic, where this peer must be a receiver.
  PeerImpl& impl = PeerAccess::impl(a);
  const auto receivers = impl.common->inbox.call([&] {
    const PeerCore& core = impl.host->core();
    return core.topic(core.directory().find("dev/1")->tag)->receivers;
  });
  EXPECT_EQ(*receivers, 1U);
}

TEST(ImplicitTopics, ALatePatternJoinsMoreThanTheControlQueueHolds) {
  constexpr std::size_t names = 200;
  const Options small{.set = {{"limits.control_queue_bytes_max", "16KiB"}}};
  Peer a = started(small);
  Peer b = joined(a, small);
  std::vector<Topic> topics;
  topics.reserve(names);
  for (std::size_t i = 0; i < names; ++i) topics.push_back(opened(a, "dev/" + std::to_string(i)));
  Heard heard;
  auto pattern = b.subscribe("dev/#", {}, heard.handler());
  for (Topic& topic : topics) ASSERT_TRUE(topic.wait_members(1, patience));
  for (Topic& topic : topics) ASSERT_TRUE(topic.publish(bytes("x")));

  EXPECT_EQ(heard.events(names).size(), names);
  for (const Dropped& drop : b.drops()) EXPECT_NE(drop.reason, "queue_full");
}

TEST(IdleTopics, StayWhileTheApplicationHoldsThem) {
  Peer a = started({.set = {{"limits.topics_max", "1"}}});
  Topic held = opened(a, "t");
  const auto refused = a.topic("u", {}, patience);
  ASSERT_EQ(code(refused), Errc::too_large);
  EXPECT_THAT(refused.error().detail, HasSubstr("limits.topics_max"));
  EXPECT_EQ(a.topics().size(), 1U);
}

}  // namespace
}  // namespace boato
