// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/loop_lender.hpp"

#include "node/engine/publish/lone_events.hpp"

#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>

#include <thread>

namespace boato {
namespace {

// A loop without timers, so it sleeps until it is woken.
struct LentLoop {
  explicit LentLoop(bool lend) {
    uv_loop_init(&loop);
    uv_async_init(&loop, &wake, nullptr);
    uv_timer_init(&loop, &timer);
    timer.data = this;
    thread = std::thread{[this, lend] {
      lender.run(
          loop, wake, [this] { return turn(); }, {[] { return false; }, {}}, lend);
    }};
    started.wait(false);
  }
  ~LentLoop() {
    end();
    uv_close(reinterpret_cast<uv_handle_t*>(&wake), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&timer), nullptr);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
  }
  static void set(std::atomic<bool>& flag) {
    flag = true;
    flag.notify_all();
  }
  bool turn() {
    last_turn_on = std::this_thread::get_id();
    nested = nested || lender.borrow();
    if (arms.exchange(false))
      uv_timer_start(
          &timer, [](uv_timer_t* due) { set(static_cast<LentLoop*>(due->data)->fired); }, 1, 0);
    set(started);
    return !ends;
  }
  void borrow() {
    while (!lender.borrow()) std::this_thread::yield();
  }
  void end() {
    ends = true;
    uv_async_send(&wake);
    if (thread.joinable()) thread.join();
  }

  uv_loop_t loop{};
  uv_async_t wake{};
  uv_timer_t timer{};
  LoopLender lender;
  std::atomic<bool> started{false}, ends{false}, arms{false}, fired{false}, nested{false};
  std::atomic<std::thread::id> last_turn_on;
  std::thread thread;
};

TEST(LoopLender, TheBorrowerDoesTheTurnAndCannotBorrowAgainInside) {
  LentLoop lent{true};
  lent.borrow();
  EXPECT_EQ(lent.last_turn_on, std::this_thread::get_id());
  EXPECT_FALSE(lent.nested);
  lent.end();
  EXPECT_FALSE(lent.lender.borrow());
}

TEST(LoopLender, ATimerThatTheBorrowerStartsFires) {
  LentLoop lent{true};
  lent.borrow();
  lent.arms = true;
  lent.borrow();
  lent.fired.wait(false);
  EXPECT_FALSE(lent.arms);
}

TEST(LoopLender, ALoopThatIsNotLentStaysOnItsThread) {
  LentLoop lent{false};
  for (int i = 0; i < 20; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
    EXPECT_FALSE(lent.lender.borrow());
  }
}

TEST(LoopLender, AForkedChildCannotBorrow) {
  LentLoop lent{true};
  lent.borrow();
  const pid_t child = ::fork();
  if (child == 0) ::_exit(lent.lender.borrow() ? 1 : 0);
  int status = -1;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
}

TEST(LoneEvents, OnlyAThreadThatPausesAgainAndAgainSendsItself) {
  LoneEvents events;
  std::string verdicts;
  for (const std::uint64_t at_us : {100U, 200U, 300U, 400U, 401U, 500U, 501U, 502U, 600U, 700U, 800U})
    verdicts += events.is_lone(at_us) ? 'L' : '-';
  EXPECT_EQ(verdicts, "--LL-L----L");
  events.expect_more();
  EXPECT_FALSE(events.is_lone(900));
}

TEST(LoneEvents, AThreadThatHasBecomeBusyGoesBackToBatches) {
  const auto lone_of_2000 = [](std::uint64_t gap_us) {
    LoneEvents events;
    int lone = 0;
    for (std::uint64_t i = 0, at_us = 0; i < 2000; ++i)
      lone += events.is_lone(at_us += i < 3 ? 100 : gap_us) ? 1 : 0;
    return lone;
  };
  EXPECT_GT(lone_of_2000(100), 1990);
  EXPECT_LT(lone_of_2000(10), 512);
}

}  // namespace
}  // namespace boato
