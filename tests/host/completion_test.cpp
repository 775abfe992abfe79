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
      [&](const auto& done) { peer.topic_async("log", total_order_contract(), patience, done); });
  ASSERT_TRUE(topic);
  auto polled =
      completion_of<Subscription>([&](const auto& done) { peer.subscribe_async("log", {}, {}, done); });
  ASSERT_TRUE(polled);
  const std::vector<BatchEvent> events{{bytes("a")}, {bytes("b")}};
  const auto sent =
      completion_of<Publication>([&](const auto& done) { topic->publish_all_async(events, {}, done); });
  ASSERT_TRUE(sent);
  EXPECT_EQ(completion_of<Receipt>([&](const auto& done) { sent->wait_async(patience, done); })->number, 2U);
  const auto page =
      completion_of<LogPage>([&](const auto& done) { topic->read_async(1, 1000, patience, done); });
  EXPECT_THAT(texts(page->events), testing::ElementsAre("a", "b"));
  EXPECT_EQ(
      completion_of<LogBounds>([&](const auto& done) { topic->bounds_async({}, patience, done); })->last, 2U);
  EXPECT_EQ(completion_of<std::vector<Member>>([&](const auto& done) { topic->members_async(done); })->size(),
            1U);
  EXPECT_EQ(completion_of<std::vector<TopicInfo>>([&](const auto& done) { peer.topics_async(done); })->size(),
            1U);
  polled->cancel();
  EXPECT_TRUE(completion_of<void>([&](const auto& done) { peer.remove_topic_async("log", done); }));
  EXPECT_EQ(code(completion_of<Topic>([&](const auto& done) { peer.find_topic("log", done); })),
            Errc::no_such);
}

TEST(Completions, QueuesAreOpenedUsedAndRemoved) {
  Peer peer = started();
  auto queue = completion_of<Queue>(
      [&](const auto& done) { peer.queue_async("jobs", QueueOptions{}, patience, done); });
  ASSERT_TRUE(queue);
  Completed<Lease> got;
  queue->get_async(patience, got.callback());
  for (const char* text : {"first", "second"}) ASSERT_TRUE(queue->put(bytes(text))->wait(patience));
  auto lease = got.take();
  EXPECT_EQ(lease->event().text(), "first");
  EXPECT_EQ(*completion_of<std::uint64_t>([&](const auto& done) { queue->poll_async(patience, done); }), 1U);
  EXPECT_EQ(completion_of<QueueInfo>([&](const auto& done) { queue->info_async(patience, done); })->leased,
            1U);
  EXPECT_EQ(completion_of<std::vector<QueueInfo>>([&](const auto& done) { peer.queues_async(done); })->size(),
            1U);
  EXPECT_TRUE(completion_of<void>([&](const auto& done) { peer.remove_queue_async("jobs", done); }));
}

TEST(Completions, AMachineStartsAndApplies) {
  Peer peer = started();
  Machine::Options options;
  options.apply = [](const Event& operation) { return std::string{operation.text()} + "!"; };
  auto machine = completion_of<Machine>(
      [&](const auto& done) { Machine::start_async(peer, "m", options, patience, done); });
  ASSERT_TRUE(machine);
  EXPECT_EQ(machine->submit(bytes("x"), patience)->result, "x!");
  EXPECT_EQ(code(completion_of<Machine>(
                [&](const auto& done) { Machine::start_async(peer, "n", {}, patience, done); })),
            Errc::not_allowed);
}

TEST(Completions, ARefusalAndATimeoutArriveOnceOnTheDeliveryThread) {
  Completed<Topic> refused;
  Completed<void> lonely;
  Peer peer = started();
  peer.topic_async("a//b", {}, patience, refused.callback());
  opened(peer, "t").wait_members_async(1, 10ms, lonely.callback());
  peer.topic_async("unobserved", {}, patience, {});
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
  peer.topic_async("t", {}, patience, [&](const Result<Topic>&) {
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
  for (auto& get : gets) queue->get_async(1h, get.callback());
  opened(peer, "t").wait_members_async(1, 1h, members.callback());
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
  peer.topics_async([&entered, released = go.get_future().share()](const auto&) {
    entered.set_value();
    released.wait();
  });
  inside.wait();
  opened(peer, "t").wait_members_async(1, 1h, members.callback());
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
  topic.bounds_async({}, patience, closed.callback());
  Topic{}.bounds_async({}, patience, empty.callback());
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
  EXPECT_TRUE(completion_of<Topic>([&](const auto& done) { peer.topic_async("t", {}, patience, done); }));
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
      topic.publish_all_async(events, {.room_within = patience}, sent.emplace_back().callback());
      payload.assign(payload.size(), '-');
      published += events.size();
    } while (sent.back().runs() == 1);
  }
  EXPECT_EQ(sent.back().take()->wait(patience)->number, published);
  EXPECT_THAT(texts(topic.read(published, 1000, patience)->events), testing::ElementsAre("kept"));
}

// Programs for release 0.2.0 may take the address of a call that had one form there.
TEST(Completions, PointersToTheBlockingFormsNeedNoCast) {
  Peer peer = started();
  EXPECT_TRUE(std::invoke(&Peer::topic, peer, "t", std::nullopt, patience));
  EXPECT_EQ(std::invoke(&Peer::topics, peer).size(), 1U);
  EXPECT_EQ(code(std::invoke(&Queue::poll, Queue{}, patience)), Errc::closed);
  EXPECT_EQ(code(std::invoke(&Publication::wait, Publication{}, patience)), Errc::closed);
}

}  // namespace
}  // namespace boato
