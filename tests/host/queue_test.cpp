// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/verdict_book.hpp"
#include "tests/host/lab.hpp"

#include <poll.h>

#include <iostream>

namespace boato {
namespace {

class Queues : public testing::Test {
 protected:
  static Queue declared(Peer& at, std::string_view name, QueueOptions options = {}) {
    auto queue = at.queue(name, std::move(options), patience);
    EXPECT_TRUE(queue.has_value()) << (queue ? "" : queue.error().detail);
    return queue ? *queue : Queue{};
  }
  static Result<Receipt> put(Queue& into, std::string_view text, const PutOptions& options = {}) {
    const auto sent = into.put(bytes(text), options);
    return sent ? sent->wait(patience) : sent.error();
  }
  Subscription member(const SubscribeOptions& options) {
    auto subscription = peer_.subscribe("t", options);
    EXPECT_TRUE(subscription.has_value()) << (subscription ? "" : subscription.error().detail);
    return subscription ? std::move(*subscription) : Subscription{};
  }
  void publish(std::string_view text, std::string_view key = {}) {
    EXPECT_TRUE(opened(peer_, "t").publish(bytes(text), {.key = key}).has_value());
  }
  static std::string next_text(Subscription& from) {
    while (true) {
      const auto items = from.poll(patience, 1);
      if (!items || items->empty()) return "nothing";
      if (const auto* event = std::get_if<Event>(&items->front())) return std::string{event->text()};
    }
  }

  // CTest shows the log if the test fails.
  static Options logging_as(const std::string& name) {
    Options options;
    options.log = [name](std::string_view line) { std::cerr << name + ' ' + std::string{line} + '\n'; };
    return options;
  }

  // A peer with a neighbour need not wait for others before it creates a topic.
  Peer seed_ = started(logging_as("seed"));
  Peer peer_ = joined(seed_, logging_as("peer"));
  Queue queue_ = declared(peer_, "q", {.lease = std::chrono::hours{1}});
};

TEST_F(Queues, MessagesOnTheirWayToAClosingPeerHaveHadNoTry) {
  constexpr std::uint32_t count = 16;
  for (std::uint32_t i = 0; i < count; ++i) ASSERT_TRUE(put(queue_, std::string(500'000, 'x')).has_value());
  Peer worker = joined(seed_, {.set = {{"node.storage", "false"}}});
  Heard heard;
  const auto give_back = [&](Lease lease) {
    lease.release();
    heard.add(lease.event());
  };
  auto consumer = worker.queue("q", std::nullopt, patience)->notify(give_back, count);
  heard.events(1);
  consumer->cancel();
  ASSERT_TRUE(worker.close(patience).has_value());
  for (std::uint32_t i = 0; i < count; ++i) ASSERT_TRUE(queue_.get(patience)->ack(patience).has_value());
  EXPECT_EQ(queue_.info(patience)->redelivered, 0U);
}

TEST_F(Queues, AckAndPutOfAnEndedLeasePutsNothing) {
  Queue next = declared(peer_, "next");
  ASSERT_TRUE(put(queue_, "x").has_value());
  auto stale = queue_.get(patience);
  ASSERT_TRUE(queue_.lease(stale->id())->nack({}, patience).has_value());
  EXPECT_EQ(code(stale->ack_and_put(next, bytes("stale"), {}, patience)), Errc::fenced);
  const PublishOptions options{.attributes = {{"n", std::int64_t{1}}}, .key = "k"};
  EXPECT_TRUE(queue_.get(patience)->ack_and_put(next, bytes("valid"), options, patience).has_value());

  auto result = next.get(patience);
  EXPECT_EQ(result->event().text(), "valid");
  EXPECT_EQ(result->event().key(), "k");
  EXPECT_NE(result->event().find("n"), nullptr);
  EXPECT_EQ(next.info(patience)->put, 1U);
}

TEST_F(Queues, HandlesAndLeasesOutliveTheirPeer) {
  ASSERT_TRUE(put(queue_, "x").has_value());
  auto lease = queue_.get(patience);
  auto waiting = std::async(std::launch::async, [this] { return code(queue_.get(Duration::max())); });
  EXPECT_EQ(peer_.close(patience)->unsent, 0U);
  EXPECT_EQ(waiting.get(), Errc::closed);
  EXPECT_EQ(lease->event().text(), "x");
  EXPECT_EQ(code(lease->ack(patience)), Errc::closed);
  EXPECT_EQ(code(queue_.put(bytes("y"))), Errc::closed);
  EXPECT_EQ(code(Queue{}.get(patience)), Errc::closed);
  EXPECT_EQ(code(Lease{}.ack()), Errc::closed);
}

TEST_F(Queues, ARemovedQueueSaysSo) {
  ASSERT_TRUE(peer_.remove_queue("q").has_value());
  EXPECT_EQ(code(queue_.put(bytes("x"))), Errc::no_such);
  EXPECT_EQ(code(queue_.get(patience)), Errc::no_such);
  EXPECT_TRUE(peer_.queues().empty());
}

TEST_F(Queues, AGroupMemberGetsTheNextEventOfAKeyOnlyAfterItsCommit) {
  Subscription manual = member({.commit = Commit::manual, .group = "g"});
  publish("a1", "a");
  publish("a2", "a");
  publish("b1", "b");
  EXPECT_EQ(next_text(manual), "a1");
  EXPECT_EQ(next_text(manual), "b1");
  ASSERT_TRUE(manual.commit(patience).has_value());
  pollfd readable{manual.poll_fd(), POLLIN, 0};
  EXPECT_EQ(::poll(&readable, 1, 60'000), 1);
  EXPECT_EQ(next_text(manual), "a2");
}

TEST(VerdictBook, ALaterVerdictDoesNotOvertakeOneThatWaitsForTheDeliveryThread) {
  std::vector<std::function<void()>> posted;
  VerdictBook book{[&](std::function<void()> task) { posted.push_back(std::move(task)); }};
  std::vector<std::uint64_t> answered;
  const auto await = [&](std::uint64_t seq) {
    Receipt ordered;
    ordered.id.seq = seq;
    book.when(ordered, [&](const Result<Receipt>& verdict) { answered.push_back(verdict->id.seq); });
  };
  await(1);
  book.decide_upto(3);
  await(2);
  for (const auto& task : posted) task();
  await(3);
  EXPECT_THAT(answered, testing::ElementsAre(1, 2, 3));
}

}  // namespace
}  // namespace boato
