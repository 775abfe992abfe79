// SPDX-License-Identifier: Apache-2.0
// Surveys the overlay when somebody asks for its state, and shares the result among all who ask. A node that
// nobody asks sends nothing. Any thread.
#pragma once

#include "node/health/history.hpp"
#include "node/health/overlay.hpp"
#include "node/health/problem.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>

namespace boato::health {

struct Snapshot {
  std::shared_ptr<const Overlay> overlay;
  std::vector<Problem> problems;
  std::vector<report::Sample> history;
  std::chrono::steady_clock::time_point taken;
  Duration interval{};  // the pause after which another survey is affordable
  bool has_rates = false;
};

class Monitor {
 public:
  explicit Monitor(const Peer& peer) : peer_{peer} {}
  ~Monitor();
  Monitor(const Monitor&) = delete;
  Monitor& operator=(const Monitor&) = delete;

  // Waits for a new survey.
  [[nodiscard]] std::shared_ptr<const Snapshot> survey_now();
  // For a view that refreshes itself. It waits only if the last survey is older than its interval.
  [[nodiscard]] std::shared_ptr<const Snapshot> recent();
  // Never waits. It starts a survey if the last one is older than `slowdown` intervals. Null: the last one is
  // older than that by more than `grace`.
  [[nodiscard]] std::shared_ptr<const Snapshot> latest(int slowdown, Duration grace);
  // Later surveys also collect the last hour.
  void want_history() { wants_history_ = true; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Taken {
    std::shared_ptr<const Overlay> overlay;
    Clock::time_point at;
  };

  [[nodiscard]] std::shared_ptr<const Snapshot> published();
  // These three need surveying_.
  std::shared_ptr<const Snapshot> refresh(bool needs_rates);
  [[nodiscard]] Answers collect();
  // `has_doubts` is set if a problem has not lasted long enough to count.
  [[nodiscard]] Snapshot assess(Answers answers, bool& has_doubts);

  const Peer& peer_;
  std::atomic<bool> wants_history_{false};

  std::mutex surveying_;  // guards the next three
  Taken newest_, older_;
  std::map<std::string, std::pair<WallTime, Clock::time_point>> first_seen_;  // of each problem
  History history_;

  std::mutex mutex_;  // guards the rest
  std::condition_variable stopped_;
  bool stopping_ = false;
  std::shared_ptr<const Snapshot> snapshot_;
  std::future<void> background_;
};

}  // namespace boato::health
