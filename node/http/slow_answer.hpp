// SPDX-License-Identifier: Apache-2.0
// Computes an answer on a thread of its own, so that a survey does not hold up /healthz. One thread may use
// it.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <string>

namespace boato {

class SlowAnswer {
 public:
  // Returns the last answer to this question, if there is one. It starts `compute` if that answer is older
  // than a second, and than three times what it took. One computation runs at a time.
  std::optional<std::string> get(const std::string& question, const std::function<std::string()>& compute) {
    const Clock::time_point now = Clock::now();
    if (running_.valid() && running_.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
      last_ = running_.get();
    const auto life = std::max<Clock::duration>(std::chrono::seconds{1}, 3 * last_.took);
    if (!running_.valid() && (last_.question != question || now - last_.at > life))
      running_ = std::async(std::launch::async, [question, compute, now] {
        std::string text = compute();
        return Answer{question, std::move(text), Clock::now(), Clock::now() - now};
      });
    if (last_.question != question || now - last_.at > life + std::chrono::seconds{10}) return std::nullopt;
    return last_.text;
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct Answer {
    std::string question, text;
    Clock::time_point at{};
    Clock::duration took{};
  };

  Answer last_;
  std::future<Answer> running_;
};

}  // namespace boato
