// SPDX-License-Identifier: Apache-2.0
// The forms of the API's calls that take a Completion.
#include <boato/machine.hpp>

#include "tests/host/lab.hpp"

#include <atomic>
#include <deque>
#include <thread>

namespace boato {
namespace {

using namespace std::chrono_literals;

// Records the runs of one callback.
template <class T>
class Completed {
 public:
  Completion<T> callback() {
    return [this](Result<T> result) {
      const std::lock_guard lock{mutex_};
      ++runs_;
      thread_ = std::this_thread::get_id();
      result_.emplace(std::move(result));
      changed_.notify_all();
    };
  }
  Result<T> take() {
    std::unique_lock lock{mutex_};
    if (!changed_.wait_for(lock, patience, [this] { return runs_ > 0; })) return Errc::internal;
    return std::move(*result_);
  }
  int runs() {
    const std::lock_guard lock{mutex_};
    return runs_;
  }
  std::thread::id thread() {
    const std::lock_guard lock{mutex_};
    return thread_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  int runs_ = 0;
  std::thread::id thread_;
  std::optional<Result<T>> result_;
};

template <class T, class Call>
Result<T> completion_of(Call call) {
  Completed<T> completed;
  call(completed.callback());
  return completed.take();
}

Contract total_order_contract() { return {.order = Order::total}; }

TEST(Completions, TopicsAreOpenedWrittenReadAndRemoved) {
  Peer peer = started();
  auto topic = completion_of<Topic>(
      [&](const auto& done) { peer.topic("log", total_order_contract(), patience, done); });
  ASSERT_TRUE(topic);
  auto polled = completion_of<Subscription>([&](const auto& done) { peer.subscribe("log", {}, {}, done); });
  ASSERT_TRUE(polled);
  const std::vector<BatchEvent> events{{bytes("a")}, {bytes("b")}};
  const auto sent =
      completion_of<Publication>([&](const auto& done) { topic->publish_all(events, {}, done); });
  ASSERT_TRUE(sent);
  EXPECT_EQ(completion_of<Receipt>([&](const auto& done) { sent->wait(patience, done); })->number, 2U);
  const auto page = completion_of<LogPage>([&](const auto& done) { topic->read(1, 1000, patience, done); });
  EXPECT_THAT(texts(page->events), testing::ElementsAre("a", "b"));
  EXPECT_EQ(completion_of<LogBounds>([&](const auto& done) { topic->bounds({}, patience, done); })->last, 2U);
  EXPECT_EQ(completion_of<std::vector<Member>>([&](const auto& done) { topic->members(done); })->size(), 1U);
  EXPECT_EQ(completion_of<std::vector<TopicInfo>>([&](const auto& done) { peer.topics(done); })->size(), 1U);
  polled->cancel();
  EXPECT_TRUE(completion_of<void>([&](const auto& done) { peer.remove_topic("log", done); }));
  EXPECT_EQ(code(completion_of<Topic>([&](const auto& done) { peer.find_topic("log", done); })),
            Errc::no_such);
}

TEST(Completions, QueuesAreOpenedUsedAndRemoved) {
  Peer peer = started();
  auto queue =
      completion_of<Queue>([&](const auto& done) { peer.queue("jobs", QueueOptions{}, patience, done); });
  ASSERT_TRUE(queue);
  Completed<Lease> got;
  queue->get(patience, got.callback());
  for (const char* text : {"first", "second"}) ASSERT_TRUE(queue->put(bytes(text))->wait(patience));
  auto lease = got.take();
  EXPECT_EQ(lease->event().text(), "first");
  EXPECT_EQ(*completion_of<std::uint64_t>([&](const auto& done) { queue->poll(patience, done); }), 1U);
  EXPECT_EQ(completion_of<QueueInfo>([&](const auto& done) { queue->info(patience, done); })->leased, 1U);
  EXPECT_EQ(completion_of<std::vector<QueueInfo>>([&](const auto& done) { peer.queues(done); })->size(), 1U);
  EXPECT_TRUE(completion_of<void>([&](const auto& done) { peer.remove_queue("jobs", done); }));
}

TEST(Completions, AMachineStartsAndApplies) {
  Peer peer = started();
  Machine::Options options;
  options.apply = [](const Event& operation) { return std::string{operation.text()} + "!"; };
  auto machine =
      completion_of<Machine>([&](const auto& done) { Machine::start(peer, "m", options, patience, done); });
  ASSERT_TRUE(machine);
  EXPECT_EQ(machine->submit(bytes("x"), patience)->result, "x!");
  EXPECT_EQ(
      code(completion_of<Machine>([&](const auto& done) { Machine::start(peer, "n", {}, patience, done); })),
      Errc::not_allowed);
}

TEST(Completions, ARefusalAndATimeoutArriveOnceOnTheDeliveryThread) {
  Completed<Topic> refused;
  Completed<void> lonely;
  Peer peer = started();
  peer.topic("a//b", {}, patience, refused.callback());
  opened(peer, "t").wait_members(1, 10ms, lonely.callback());
  peer.topic("unobserved", {}, patience, {});
  EXPECT_EQ(code(refused.take()), Errc::bad_name);
  EXPECT_EQ(code(lonely.take()), Errc::timeout);
  ASSERT_TRUE(peer.close());
  EXPECT_EQ(refused.runs() + lonely.runs(), 2);
  EXPECT_EQ(refused.thread(), lonely.thread());
  EXPECT_NE(refused.thread(), std::this_thread::get_id());
}

TEST(Completions, ACallbackMayMakeBlockingCallsButNotClose) {
  Peer peer = started();
  std::promise<std::pair<Errc, Errc>> codes;
  peer.topic("t", {}, patience, [&](const Result<Topic>&) {
    codes.set_value({code(peer.topic("u")), code(peer.close())});
  });
  EXPECT_EQ(codes.get_future().get(), std::pair(Errc{}, Errc::wrong_thread));
}

TEST(Completions, CloseCompletesEveryPendingCallEvenWithoutTime) {
  std::deque<Completed<Lease>> gets(200);
  Completed<void> members;
  Peer peer = started();
  auto queue = peer.queue("jobs", QueueOptions{}, patience);
  ASSERT_TRUE(queue);
  for (auto& get : gets) queue->get(1h, get.callback());
  opened(peer, "t").wait_members(1, 1h, members.callback());
  ASSERT_TRUE(peer.close(0s));
  for (auto& get : gets) EXPECT_EQ(code(get.take()), Errc::closed);
  for (auto& get : gets) EXPECT_EQ(get.runs(), 1);
  EXPECT_EQ(code(members.take()), Errc::closed);
}

TEST(Completions, TheClosingThreadRunsThoseBehindABlockedHandler) {
  Completed<void> members;
  Peer peer = started();
  std::promise<void> entered, go;
  auto inside = entered.get_future();
  peer.topics([&entered, released = go.get_future().share()](const auto&) {
    entered.set_value();
    released.wait();
  });
  inside.wait();
  opened(peer, "t").wait_members(1, 1h, members.callback());
  ASSERT_TRUE(peer.close(0s));
  EXPECT_EQ(members.runs(), 1);
  EXPECT_EQ(members.thread(), std::this_thread::get_id());
  go.set_value();
}

TEST(Completions, AClosedPeerAndAnEmptyHandleAnswerAtOnce) {
  std::optional<Peer> peer = started();
  const Topic topic = opened(*peer, "log", total_order_contract());
  peer.reset();
  Completed<LogBounds> closed, empty;
  topic.bounds({}, patience, closed.callback());
  Topic{}.bounds({}, patience, empty.callback());
  EXPECT_EQ(closed.runs() + empty.runs(), 2);
  EXPECT_EQ(code(closed.take()), Errc::closed);
  EXPECT_EQ(code(empty.take()), Errc::closed);
}

TEST(Completions, AnExecutorRunsThem) {
  std::atomic<int> executed{0};
  Options options;
  options.deliver_on = [&](const std::function<void()>& task) {
    ++executed;
    task();
  };
  Peer peer = started(options);
  EXPECT_TRUE(completion_of<Topic>([&](const auto& done) { peer.topic("t", {}, patience, done); }));
  EXPECT_EQ(executed, 1);
}

TEST(Completions, ABatchThatHasToWaitKeepsACopyOfItsEvents) {
  Peer peer = started();
  Topic topic = opened(peer, "log", total_order_contract());
  std::deque<Completed<Publication>> sent;
  std::size_t published = 0;
  {
    const HeldLoop held{peer};  // no event gets a number, so a batch soon has to wait
    do {
      std::string payload = "kept";
      const std::vector<BatchEvent> events(256, {bytes(payload)});
      topic.publish_all(events, {.room_within = patience}, sent.emplace_back().callback());
      payload.assign(payload.size(), '-');
      published += events.size();
    } while (sent.back().runs() == 1);
  }
  EXPECT_EQ(sent.back().take()->wait(patience)->number, published);
  EXPECT_THAT(texts(topic.read(published, 1000, patience)->events), testing::ElementsAre("kept"));
}

TEST(Completions, EmptyBracesStillSelectTheBlockingForms) {
  Peer peer = started();
  EXPECT_TRUE(peer.topic("t", {}));
  EXPECT_TRUE(peer.subscribe("t", {}, {}));
  EXPECT_EQ(code(peer.queue("none", {}, {})), Errc::no_such);
  EXPECT_EQ(code(Topic{}.bounds({}, {})), Errc::closed);
  EXPECT_EQ(code(Topic{}.read(1, {}, {})), Errc::closed);
  EXPECT_EQ(code(Queue{}.poll({})), Errc::closed);
  EXPECT_EQ(code(Publication{}.wait({})), Errc::closed);
}

}  // namespace
}  // namespace boato
