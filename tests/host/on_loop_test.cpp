// SPDX-License-Identifier: Apache-2.0
// Handlers that run on the loop thread.
#include "tests/host/lab.hpp"

#include <thread>

namespace boato {
namespace {

TEST(OnLoop, TheHandlerGetsAllEventsInOrderOnTheLoopThread) {
  Heard heard;
  std::atomic<std::thread::id> handler_thread;
  Peer a = started();
  Peer b = joined(a);
  const auto sub = b.subscribe("news", {.on_loop = true}, [&](const Item& item) {
    handler_thread = std::this_thread::get_id();
    heard.add(item);
  });
  ASSERT_TRUE(sub);
  Topic topic = heard_by(a, "news", 1);
  std::vector<std::string> sent;
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(topic.publish(bytes(sent.emplace_back(std::to_string(i)))));

  EXPECT_EQ(texts(heard.events(sent.size())), sent);
  std::promise<std::thread::id> loop_thread;
  PeerAccess::impl(b).common->inbox.post([&] { loop_thread.set_value(std::this_thread::get_id()); });
  EXPECT_EQ(handler_thread.load(), loop_thread.get_future().get());
}

TEST(OnLoop, AHandlerMayWaitForThePeer) {
  Heard answers;
  Peer a = started();
  Peer b = joined(a);
  const auto listener = a.subscribe("answers", {}, answers.handler());
  ASSERT_TRUE(listener);
  const auto responder = b.subscribe("questions", {.on_loop = true}, [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) {
      EXPECT_TRUE(heard_by(b, "answers", 1).publish(bytes(event->text())));
    }
  });
  ASSERT_TRUE(responder);

  ASSERT_TRUE(heard_by(a, "questions", 1).publish(bytes("why")));

  EXPECT_THAT(texts(answers.events(1)), testing::ElementsAre("why"));
}

TEST(OnLoop, ABlockedHandlerDoesNotStopOtherSubscriptions) {
  std::promise<void> release;
  Heard other;
  Peer a = started();
  Peer b = joined(a);
  const auto blocked =
      b.subscribe("news", {.on_loop = true}, [go = release.get_future().share()](const Item& item) {
        if (std::holds_alternative<Event>(item)) go.wait();
      });
  const auto running = b.subscribe("weather", {}, other.handler());
  ASSERT_TRUE(blocked && running);

  EXPECT_TRUE(heard_by(a, "news", 1).publish(bytes("first")));
  EXPECT_TRUE(heard_by(a, "weather", 1).publish(bytes("rain")));

  EXPECT_THAT(texts(other.events(1)), testing::ElementsAre("rain"));
  release.set_value();
}

TEST(OnLoop, ItNeedsAHandler) {
  Peer a = started();
  EXPECT_EQ(code(a.subscribe("news", {.on_loop = true})), Errc::not_allowed);
}

}  // namespace
}  // namespace boato
