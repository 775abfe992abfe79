// SPDX-License-Identifier: Apache-2.0
// Routing, credit, names and formats, without a network.
#include "node/gateway/amqp/feed.hpp"
#include "node/gateway/amqp/layout.hpp"
#include "node/gateway/amqp/v1/address.hpp"
#include "node/gateway/amqp/v1/conversion.hpp"
#include "node/gateway/amqp/v1/encoding.hpp"
#include "node/gateway/common/running_gateways.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace boato::gateway::amqp {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::IsEmpty;

struct NumberedDelivery final : Delivery {
  NumberedDelivery(std::size_t bytes, std::vector<std::size_t>& released) : length{bytes}, log{released} {}
  [[nodiscard]] const QueueRecord& queue() const override { return record; }
  [[nodiscard]] Message message() const override { return {}; }
  [[nodiscard]] std::size_t size() const override { return length; }
  [[nodiscard]] std::uint64_t earlier_tries() const override { return 0; }
  void ack(const Done&) override {}
  void requeue(Duration, const Done&) override {}
  void release(const Done&) override { log.push_back(length); }

  QueueRecord record;
  std::size_t length;
  std::vector<std::size_t>& log;
};

struct RecordingTap final : Tap {
  void set_limits(const TapLimits& limits) override { options.limits = limits; }
  void set_paused(bool) override {}
  TapOptions options;
};

struct FeedRig {
  explicit FeedRig(bool single_consumer = false)
      : feed{[this](const TapOptions& options) {
               tap->options = options;
               return tap;
             },
             {1000, 10000, single_consumer},
             [] {},
             [] {}} {}
  ConsumerPtr add(std::uint32_t prefetch) {
    auto consumer = std::make_shared<Consumer>();
    consumer->prefetch = prefetch;
    feed.add(consumer);
    return consumer;
  }
  TapLimits refill(std::size_t room = Feed::unlimited) {
    feed.refill(room);
    return tap->options.limits;
  }
  void arrive(std::size_t bytes) {
    tap->options.on_delivery(std::make_shared<NumberedDelivery>(bytes, released));
  }

  std::shared_ptr<RecordingTap> tap = std::make_shared<RecordingTap>();
  std::vector<std::size_t> released;
  Feed feed;
};

TEST(AmqpFeed, TheWindowCountsTheMessagesOfACancelledConsumer) {
  FeedRig rig;
  const ConsumerPtr leaves = rig.add(2);
  rig.add(3);
  EXPECT_EQ(rig.refill().window, 5U);
  rig.arrive(1);
  EXPECT_EQ(rig.feed.next(1).second, leaves);

  rig.feed.remove(leaves);
  EXPECT_EQ(rig.refill().window, 4U);
  rig.feed.on_settled(leaves);
  EXPECT_EQ(rig.refill().window, 3U);
}

TEST(AmqpFeed, AFullChannelGivesTheNewestMessagesBack) {
  FeedRig rig;
  rig.add(0);
  rig.refill(3);
  for (const std::size_t bytes : {1U, 2U, 3U}) rig.arrive(bytes);

  rig.feed.give_back_surplus(1, {});

  EXPECT_THAT(rig.released, ElementsAre(3, 2));
  EXPECT_EQ(rig.tap->options.limits.window, 1U);
}

TEST(AmqpFeed, WithoutAPrefetchItAsksForWhatFitsTheBuffer) {
  FeedRig rig;
  rig.add(0);
  rig.refill();

  rig.arrive(199);

  EXPECT_EQ(rig.refill(), (TapLimits{UINT32_MAX, 5}));
}

TEST(AmqpFeed, ASecondConsumerWaitsForTheSingleActiveOne) {
  FeedRig rig{true};
  const ConsumerPtr first = rig.add(1), second = rig.add(7);
  EXPECT_EQ(rig.refill().window, 1U);

  rig.feed.remove(first);
  rig.arrive(1);

  EXPECT_EQ(rig.refill().window, 7U);
  EXPECT_EQ(rig.feed.next(1).second, second);
}

struct LayoutRig {
  void put(const std::string& key, const std::string& value) { layout.apply(key, &value); }
  [[nodiscard]] std::vector<std::string> reach(const std::string& exchange, std::string_view key) const {
    return layout.reach(exchange, std::array{key}, {});
  }
  Layout layout;
};

TEST(AmqpLayout, RingsAndAlternateExchangesEnd) {
  LayoutRig rig;
  rig.put("xa", encode(ExchangeRecord{.id = 11, .alternate = "b"}));
  rig.put("xb", encode(ExchangeRecord{.id = 12, .alternate = "a"}));
  rig.put("qjobs", encode(QueueRecord{.id = 13}));
  rig.put(key_of({12, 13, "b", "jobs", "key"}), {});
  rig.put(key_of({12, 11, "b", "a", "key", {}, true}), {});

  EXPECT_THAT(rig.reach("a", "key"), ElementsAre("jobs"));
  EXPECT_THAT(rig.reach("a", "other"), IsEmpty());
  rig.put("qjobs", encode(QueueRecord{.id = 14}));
  EXPECT_THAT(rig.reach("a", "key"), IsEmpty());
}

TEST(AmqpNames, NoTwoQueuesShareAName) {
  const VirtualHost root, shop = VirtualHost::named("shop"), nested = VirtualHost::named("shop/a");
  std::set<std::string> names;
  for (const std::string& name :
       {"a/b"s, "b"s, "b+"s, "b%2B"s, shop.scoped("b"), std::string(255, '#'), std::string(254, '#')}) {
    for (const VirtualHost& host : {root, shop, nested}) {
      EXPECT_EQ(visible(host.scoped(name)), name);
      EXPECT_TRUE(names.insert(native_name(host.scoped(name))).second) << name;
    }
  }
  EXPECT_EQ(native_name("jobs"), "jobs");
  EXPECT_EQ(native_name(shop.scoped("a+")), "amq.named/amq.vhost%2Fshop%2Fa%2B");
  EXPECT_EQ(resource_of(shop.scoped("jobs")), "@shop/jobs");
}

// The literals are the stored formats, and must never change.
TEST(AmqpRecords, AQueueKeepsItsBytesInBothFormats) {
  const std::string older = "\0\0\0\0\0\0\0\1\1\0\0\0\0\0\0\0\1d\0\0\0\0\0\0\0\0\0"s;
  const std::string newer = older + "\1\0\0\0\0\1\0\0\0\1d\1\0\0\0\0\0\0\0\2\0\0\0\1\0\1"s;
  const QueueRecord first = decode_queue("q", older), second = decode_queue("q", newer);

  EXPECT_TRUE(first.is_older && first.durable && first.arguments.dead_queue() == "d");
  EXPECT_TRUE(second.routes_dead && second.arguments.single_consumer && second.arguments.expires_ms == 2U);
  EXPECT_EQ(encode(first), older);
  EXPECT_EQ(encode(second), newer);
}

TEST(AmqpRecords, ConsumersAreReadInBothFormats) {
  const std::string older = std::string(PeerId{}.raw.size(), 'p') + "\0\0\0\0\0\0\0\1\0\0\0\3\1"s;
  const std::string newer = older + "\xff\xff\xff\xff\xff\xff\xff\xff\1\0\0\0\0\0\0\0\5\1"s;
  const ConsumersRecord first = decode_consumers(older), second = decode_consumers(newer);

  EXPECT_TRUE(first.count == 3 && first.exclusive && first.lowest == 0 && !first.claim);
  EXPECT_TRUE(second.lowest == -1 && second.claim == 5 && second.asks_in_batches);
  EXPECT_EQ(encode(second), newer);
}

TEST(AmqpVersion1, TheSizeOfAListMustAgreeWithItsCount) {
  EXPECT_TRUE(v1::is_shallow("\xc0\2\1\x40"));
  EXPECT_FALSE(v1::is_shallow("\xc0\3\1\x40\x40"));
}

TEST(AmqpMessage, ACycleOfDeadLettersEndsAtTheLastRejection) {
  Message message;
  for (const Death& death : {Death{"a", "expired", {}}, Death{"b", "rejected", {}}, Death{"c", "maxlen", {}}})
    message = dead_letter_of(message, death, {}, {});

  EXPECT_THAT(queues_of_cycle(message), ElementsAre("c"));
}

TEST(AmqpVersion1, Addresses) {
  EXPECT_EQ(v1::read_address("/queues/a%2Fb"), (v1::Address{"", "a/b"}));
  EXPECT_EQ(v1::read_address("/exchanges/x"), (v1::Address{"x", ""}));
  EXPECT_EQ(v1::read_address("/exchange/x"), (v1::Address{"x"}));
  EXPECT_EQ(v1::read_address("jobs"), (v1::Address{"", "jobs", true}));
  for (const char* text : {"", "/queues/", "/queues/a/b", "/queues/%2", "/exchanges//key", "/other/x"})
    EXPECT_FALSE(v1::read_address(text)) << text;
}

TEST(AmqpVersion1, ABodyOfSeveralSectionsStaysWholeAndACutOneIsRefused) {
  const std::string first = "\0\x53\x75\xa0\1a"s, body = first + "\0\x53\x75\xa0\2bc"s;

  const auto read = v1::read_message(body);

  ASSERT_TRUE(read);
  EXPECT_TRUE(v1::write_message(read->message, 0).ends_with(body));
  for (std::size_t size = first.size() + 1; size < body.size(); ++size)
    EXPECT_FALSE(v1::read_message(body.substr(0, size))) << size;
}

Member member(const PeerId& id) { return {id, true, "true"}; }

TEST(AmqpGateways, AWriterRunsBeforeTheRosterListsIt) {
  const PeerId old{{1}}, added{{2}}, stranger{{3}};
  RunningGateways gateways;
  gateways.on_roster({member(old)});
  for (const PeerId& writer : {added, stranger}) gateways.on_write(writer);
  EXPECT_THAT(gateways.all(), ElementsAre(old, added, stranger));

  gateways.on_roster({member(old), member(added)});
  for (int second = 0; second < 6; ++second) gateways.on_second();

  EXPECT_THAT(gateways.all(), ElementsAre(old, added));
}

TEST(AmqpGateways, ALateWriteDoesNotBringBackAGatewayThatHasLeft) {
  const PeerId gateway{{1}};
  RunningGateways gateways;
  gateways.on_roster({member(gateway)});
  gateways.on_roster({});

  gateways.on_write(gateway);

  EXPECT_FALSE(gateways.contains(gateway));
  EXPECT_THAT(gateways.all(), IsEmpty());
}

}  // namespace
}  // namespace boato::gateway::amqp
