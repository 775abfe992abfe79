// SPDX-License-Identifier: Apache-2.0
// A totally ordered topic as a log: pages, bounds, seeking, batches, and the checkpoints of a machine.
#include <boato/machine.hpp>

#include "tests/host/lab.hpp"

#include <atomic>
#include <thread>

namespace boato {
namespace {

using testing::ElementsAre;

Contract checkpointed() { return {.order = Order::total, .hold = Hold::checkpoint}; }

// Each event holds its own number.
void append_numbers(Topic& topic, std::uint64_t first, std::uint64_t last, std::uint64_t keep_from = 0) {
  for (std::uint64_t number = first; number <= last; ++number) {
    const auto sent = topic.publish(bytes(std::to_string(number)), {.keep_from = keep_from});
    ASSERT_TRUE(sent && sent->wait(patience));
  }
}

template <class Condition>
bool comes_true(Condition&& condition) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!condition() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  return condition();
}

TEST(Log, BeginsAtOneAlsoWhileItsFirstEventArrives) {
  Peer peer = started({});
  for (int round = 0; round < 40; ++round) {
    Topic topic = opened(peer, "t" + std::to_string(round), checkpointed());
    ASSERT_TRUE(topic.bounds({}, patience));
    const std::jthread publisher{[&] { append_numbers(topic, 1, 1); }};
    for (std::uint64_t last = 0; last == 0 && !HasFailure();) {
      const auto bounds = topic.bounds(WallTime{}, patience);
      ASSERT_TRUE(bounds);
      ASSERT_EQ(bounds->first, 1U);
      ASSERT_EQ(bounds->at_time, 1U);
      last = bounds->last;
    }
  }
}

TEST(Log, IsReadInPagesAndKnowsItsBoundsInMemoryAndOnDisk) {
  for (const Durability durability : {Durability::memory, Durability::disk}) {
    const TempFolder folder;
    Peer a = started({.data_dir = folder / "a"});
    Contract contract = checkpointed();
    contract.durability = durability;
    Topic topic = opened(a, "t", contract);
    EXPECT_EQ(topic.bounds({}, patience)->last, 0U);
    append_numbers(topic, 1, 6);
    const auto between =
        std::chrono::ceil<Duration>(std::chrono::system_clock::now()) + std::chrono::milliseconds{20};
    std::this_thread::sleep_until(between + std::chrono::milliseconds{20});
    append_numbers(topic, 7, 8);
    append_numbers(topic, 9, 9, 4);
    ASSERT_TRUE(comes_true([&] { return a.topics().at(0).kept == 6; }));
    Peer b = joined(a);
    const Topic found = *b.find_topic("t", patience);

    const auto first = found.read(1, 2, patience), rest = found.read(6, 100, patience);
    const auto bounds = found.bounds(between, patience);

    ASSERT_TRUE(first && rest && bounds);
    EXPECT_THAT(texts(first->events), ElementsAre("4", "5"));
    EXPECT_EQ(missing(first->gaps), 3U);
    EXPECT_EQ(first->next, 6U);
    EXPECT_THAT(texts(rest->events), ElementsAre("6", "7", "8", "9"));
    EXPECT_TRUE(rest->end);
    EXPECT_THAT((std::vector{bounds->first, bounds->last, bounds->checkpoint, bounds->at_time}),
                ElementsAre(4, 9, 9, 7));
  }
}

TEST(Log, RefusesWhatItsContractDoesNotOffer) {
  Peer a = started();
  Topic plain = opened(a, "plain"), held = opened(a, "held", checkpointed());

  EXPECT_EQ(code(a.topic("fifo", Contract{.hold = Hold::checkpoint})), Errc::not_allowed);
  EXPECT_EQ(code(a.topic("long", Contract{.note = std::string(2049, 'n')})), Errc::too_large);
  EXPECT_EQ(code(plain.publish({}, {.keep_from = 1})), Errc::not_allowed);
  EXPECT_EQ(code(held.publish({}, {.ttl = std::chrono::seconds{1}})), Errc::not_allowed);
  EXPECT_EQ(code(plain.read(1)), Errc::not_allowed);
  EXPECT_EQ(code(plain.publish_all(std::vector<BatchEvent>(2))), Errc::not_allowed);
  EXPECT_EQ(code(held.publish_all(std::vector<BatchEvent>(65537))), Errc::too_large);
  EXPECT_EQ(code(a.subscribe("plain")->seek(Start::beginning(), patience)), Errc::not_allowed);
}

TEST(Log, FindTopicCreatesNothing) {
  Peer a = started();
  opened(a, "t", checkpointed());
  Peer b = joined(a);
  std::promise<Result<Topic>> known, unknown;

  b.find_topic(
      "t", [&](Result<Topic> topic) { known.set_value(std::move(topic)); }, patience);
  b.find_topic(
      "u", [&](Result<Topic> topic) { unknown.set_value(std::move(topic)); }, patience);

  EXPECT_EQ(known.get_future().get()->contract(), checkpointed());
  EXPECT_EQ(code(unknown.get_future().get()), Errc::no_such);
  EXPECT_EQ(code(b.find_topic("u", patience)), Errc::no_such);
  EXPECT_EQ(code(b.find_topic("u/+")), Errc::bad_name);
  EXPECT_EQ(code(b.find_topic("boato/queue/q")), Errc::not_allowed);
  EXPECT_EQ(b.topics().size(), 1U);
}

TEST(Log, ALargeBatchOfAProducerIsCommittedWholeAndOnce) {
  Peer a = started();
  Topic here = opened(a, "t", checkpointed());
  Peer b = joined(a);
  Topic there = opened(b, "t");
  const std::vector<BatchEvent> batch(5000, BatchEvent{bytes("b")});
  const PublishOptions options{.producer = {"importer", 7}};

  const auto first = here.publish_all(batch, options)->wait(patience);
  const auto again = there.publish_all(batch, options)->wait(patience);
  const auto later = there.publish_all(std::span{batch}.first(2))->wait(patience);

  ASSERT_TRUE(first && again && later);
  EXPECT_EQ(std::pair(first->number, first->duplicate), std::pair(std::uint64_t{5000}, false));
  EXPECT_EQ(std::pair(again->number, again->duplicate), std::pair(std::uint64_t{0}, true));
  EXPECT_EQ(later->number, 5002U);
}

// While the leader is held, more events wait than one run can have.
TEST(Log, ABatchGetsAdjacentNumbers) {
  Peer a = started();
  opened(a, "t", checkpointed());
  Peer b = joined(a), c = joined(a);
  Topic batches = opened(b, "t"), singles = opened(c, "t");
  const std::vector<BatchEvent> batch(250, BatchEvent{bytes("b"), "key"});
  HeldLoop held{a};
  ASSERT_TRUE(batches.publish(bytes("first")));
  for (int i = 0; i < 16; ++i) ASSERT_TRUE(batches.publish_all(batch));
  ASSERT_TRUE(singles.publish(bytes("single")));

  EXPECT_EQ(code(batches.publish_all(batch, {.room_within = {}})), Errc::would_block);
  held.release();
  const auto sent = batches.publish_all(batch, {.room_within = patience});

  ASSERT_TRUE(sent);
  const auto page = singles.read(sent->wait(patience)->number - 249, 250, patience);
  EXPECT_EQ(texts(page->events), std::vector<std::string>(250, "b"));
  EXPECT_EQ(page->events.front().id().seq, sent->id().seq - 249);
  EXPECT_EQ(page->events.front().key(), "key");
}

TEST(Log, AHandlerSeeksWithinABatch) {
  Peer a = started();
  Topic topic = opened(a, "t", Contract{.order = Order::total});
  Heard heard;
  Subscription subscription;
  bool sought = false;
  subscription = *a.subscribe("t", {}, [&](const Item& item) {
    heard.add(item);
    const auto* event = std::get_if<Event>(&item);
    if (!event || event->text() != "3" || std::exchange(sought, true)) return;
    EXPECT_TRUE(subscription.seek(Start::number(2), patience));
  });
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));

  ASSERT_TRUE(
      topic.publish_all(std::vector<BatchEvent>{{bytes("1")}, {bytes("2")}, {bytes("3")}, {bytes("4")}}));

  EXPECT_THAT(texts(heard.events(6)), ElementsAre("1", "2", "3", "2", "3", "4"));
}

struct Text {
  std::string state;
  std::atomic<int> restores{0};
  Machine start(Peer& peer) {
    Machine::Options options;
    options.apply = [this](const Event& event) { return std::to_string((state += event.text()).size()); };
    options.snapshot = [this] { return state; };
    options.restore = [this](std::string_view text) {
      state = text;
      ++restores;
    };
    options.contract = checkpointed();
    options.compare_every = 16;
    options.checkpoint_bytes = 4000;
    return std::move(*Machine::start(peer, "text", std::move(options), patience));
  }
};

TEST(Log, ALateMachineRestoresACheckpointOfSeveralParts) {
  Peer a = started({.set = {{"limits.payload_max", "256"}}});
  Text early, late;
  Machine here = early.start(a);
  for (int i = 0; i < 60; ++i)
    ASSERT_TRUE(here.submit(bytes(std::string(50, static_cast<char>('0' + i))), patience));
  ASSERT_TRUE(comes_true([&] { return a.topics().at(0).kept < 60; }));

  Peer b = joined(a, {.set = {{"limits.payload_max", "256"}}});
  Machine there = late.start(b);
  std::string at_a, at_b;
  ASSERT_TRUE(there.read(
      here.version(), [] {}, patience));
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(there.submit(bytes("x"), patience));

  EXPECT_TRUE(here.read_latest([&] { at_a = early.state; }, patience));
  EXPECT_TRUE(there.read_latest([&] { at_b = late.state; }, patience));
  EXPECT_EQ(at_a.size(), 3060U);
  EXPECT_EQ(at_a, at_b);
  EXPECT_GE(late.restores, 1);
}

TEST(Log, AMachineTakesPostsAndDoesNotShareTheHandlersThread) {
  Peer a = started();
  Text text;
  Machine machine = text.start(a);
  std::promise<Result<Machine::Done>> posted, rejected, submitted;
  const auto subscription = a.subscribe("other", {}, [&](const Item& item) {
    if (std::holds_alternative<Event>(item)) submitted.set_value(machine.submit(bytes("c"), patience));
  });

  ASSERT_TRUE(machine.post(bytes("a")));
  ASSERT_TRUE(machine.post(bytes("b"), [&](const auto& done) { posted.set_value(done); }));
  ASSERT_TRUE(machine.post(
      bytes("?"), [&](const auto& done) { rejected.set_value(done); }, 1));

  EXPECT_EQ(posted.get_future().get()->result, "2");
  EXPECT_EQ(code(rejected.get_future().get()), Errc::expect_failed);
  ASSERT_TRUE(opened(a, "other").publish({}));
  EXPECT_EQ(submitted.get_future().get()->result, "3");
}

}  // namespace
}  // namespace boato
