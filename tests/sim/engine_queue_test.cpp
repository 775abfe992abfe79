// SPDX-License-Identifier: Apache-2.0
// Scripted cases of queues and consumer groups, in virtual time.
#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "tests/sim/engine_site.hpp"

#include <gmock/gmock.h>

namespace boato::sim {
namespace {

class EngineQueues : public testing::Test {
 protected:
  static constexpr Duration within = std::chrono::seconds{60};

  template <class T>
  static Errc code(const Result<T>& result) {
    return result ? Errc{} : result.error().code;
  }
  std::shared_ptr<QueueHandle> open(std::uint32_t node, const std::string& name,
                                    const std::optional<QueueOptions>& options) {
    return QueueAccess::handle(
        *site_.await(node, queue_by_name_call(site_.peer(node), name, options, within)));
  }
  Result<Receipt> put(const std::shared_ptr<QueueHandle>& queue, std::string_view text,
                      const PutOptions& options = {}) {
    return site_.receipt(put_message(queue, bytes(text), options));
  }
  Result<Lease> get(Duration patience = within) { return site_.await(1, get_call(queue_, patience)); }
  std::uint64_t waiting() { return *site_.await(1, poll_call(queue_, within)); }
  Errc ack(Lease& lease) {
    std::optional<Errc> outcome;
    lease.ack([&](const Result<void>& result) { outcome = code(result); });
    site_.await([&] { return outcome.has_value(); });
    return outcome.value_or(Errc::timeout);
  }
  Subscription member(const SubscribeOptions& options, const std::function<void(const Item&)>& handler = {}) {
    return std::move(*site_.await(1, subscribe_name_call(peer_, "t", options, handler)));
  }
  void publish(std::string_view text) {
    const auto topic = site_.await(1, open_topic_call(peer_, "t", std::nullopt, within));
    EXPECT_TRUE(TopicAccess::publish(*topic, bytes(text), {.key = "k"}));
  }
  std::string next_text(const Subscription& subscription) {
    return std::string{site_.next_event(1, subscription).value_or(Event{}).text()};
  }

  EngineSite site_{2};
  PeerCommon& peer_ = site_.peer(1);
  std::shared_ptr<QueueHandle> queue_ = open(1, "q", QueueOptions{.lease = std::chrono::hours{1}});
};

TEST_F(EngineQueues, ADroppedLeaseIsATryAndAReleasedOneIsNot) {
  ASSERT_TRUE(put(queue_, "x"));
  EXPECT_EQ(get()->tries(), 1U);
  auto second = get();
  EXPECT_EQ(second->tries(), 2U);
  second->release();
  auto third = get();
  EXPECT_EQ(third->tries(), 2U);
  EXPECT_EQ(third->event().text(), "x");
  EXPECT_EQ(ack(*third), Errc{});
  EXPECT_EQ(ack(*third), Errc::fenced);
  EXPECT_EQ(ack(*second), Errc::fenced);
}

TEST_F(EngineQueues, GetWithoutTimeTakesAWaitingMessageAndLeavesNoCredit) {
  EXPECT_EQ(code(get(Duration{0})), Errc::timeout);
  ASSERT_TRUE(put(queue_, "x"));
  EXPECT_EQ(site_.await(0, get_call(open(0, "q", std::nullopt), Duration{0}))->tries(), 1U);
}

TEST_F(EngineQueues, WaitAndCallbackGetTheSameVerdict) {
  const auto small = open(1, "small", QueueOptions{.depth_max = 1});
  const auto first = put(small, "1", {.once = "k"});
  std::vector<Errc> called;
  PutOptions options;
  options.publish.on_receipt = [&](const Result<Receipt>& receipt) { called.push_back(code(receipt)); };
  EXPECT_EQ(code(put(small, "2", options)), Errc::queue_full);
  const auto repeated = put(small, "3", {.once = "k"});
  EXPECT_THAT(called, testing::ElementsAre(Errc::queue_full));
  EXPECT_TRUE(repeated->duplicate);
  EXPECT_EQ(repeated->id, first->id);
}

TEST_F(EngineQueues, NotifyHoldsAtMostItsWindowAndAPausedOneTakesNothing) {
  for (const char* text : {"1", "2", "3", "4"}) ASSERT_TRUE(put(queue_, text));
  std::vector<Lease> leases;
  std::string texts;
  const auto handler = [&](Lease lease) {
    texts += lease.event().text();
    leases.push_back(std::move(lease));
  };
  auto consumer = QueueAccess::make(queue_).notify(handler, 2);
  site_.pass(within);
  ASSERT_EQ(texts, "12");
  EXPECT_EQ(waiting(), 2U);
  consumer->pause();
  ASSERT_EQ(ack(leases[0]), Errc{});
  site_.pass(within);
  EXPECT_EQ(waiting(), 2U);
  consumer->resume();
  site_.pass(within);
  EXPECT_EQ(texts, "123");
}

TEST_F(EngineQueues, AnUncommittedEventGoesToTheNextMemberAndOneCommittedBeforeDoesNot) {
  Subscription after = member({.group = "g"});
  publish("1");
  publish("2");
  EXPECT_EQ(next_text(after), "1");
  after.cancel();
  Subscription before = member({.commit = Commit::before, .group = "g"});
  EXPECT_EQ(next_text(before), "1");
  before.cancel();
  std::string texts;
  const Subscription handled = member({.group = "g"}, [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) texts += event->text();
  });
  publish("3");
  site_.pass(within);
  EXPECT_EQ(texts, "23");
}

}  // namespace
}  // namespace boato::sim
