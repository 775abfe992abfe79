// SPDX-License-Identifier: Apache-2.0
#include "node/loop/loop.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace boato {
namespace {

Async<int> one_at_once(Loop& loop) {
  co_return co_await loop.call<int>([](const auto& done) { done(1); });
}

Async<int> sum_without_a_wait(Loop& loop, int count) {
  int sum = 0;
  for (int i = 0; i < count; ++i) {
    const int one = co_await one_at_once(loop);
    sum += one;
  }
  co_return sum;
}

TEST(Loop, CoroutinesThatDoNotWaitUseNoStack) {
  std::promise<int> sum;
  const auto loop = Loop::make();
  loop->spawn(sum_without_a_wait(*loop, 100000), [&](int result) { sum.set_value(result); });
  loop->start();
  EXPECT_EQ(sum.get_future().get(), 100000);
}

TEST(Loop, StopCancelsAWaitingCoroutineAndIgnoresItsLateCallback) {
  std::promise<std::function<void(int)>> begun;
  const auto owned = std::make_shared<int>();
  auto loop = Loop::make();
  loop->spawn(loop->call<int>([&begun, owned](auto done) { begun.set_value(std::move(done)); }),
              [](int) { ADD_FAILURE(); });
  loop->start();
  const std::function<void(int)> late = begun.get_future().get();
  loop->stop();
  EXPECT_EQ(owned.use_count(), 1);
  loop.reset();
  late(1);
}

TEST(Loop, StopWaitsForARunningJob) {
  std::promise<void> begun;
  std::atomic<bool> ended{false};
  const auto loop = Loop::make();
  const auto job = [&] {
    begun.set_value();
    std::this_thread::sleep_for(std::chrono::milliseconds{30});
    return ended = true;
  };
  loop->spawn(loop->work(job), [](bool) {});
  loop->start();
  begun.get_future().wait();
  loop->stop();
  EXPECT_TRUE(ended);
}

}  // namespace
}  // namespace boato
