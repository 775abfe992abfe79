// SPDX-License-Identifier: Apache-2.0
// Computes answers on threads of their own, so that a survey does not hold up /healthz. One thread may use
// it.
#pragma once

#include "node/http/api_answer.hpp"
#include "node/util/start_threads.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <string>

namespace boato {

class SlowAnswers {
 public:
  // Returns the last answer to this question, or status 202 if there is no recent one. It starts `compute` if
  // that answer is older than `life`, and than three times what it took.
  HttpAnswer get(const std::string& question, Duration life, const std::function<HttpAnswer()>& compute) {
    const Clock::time_point now = Clock::now();
    for (auto& [asked, entry] : entries_)
      if (entry.running.valid() &&
          entry.running.wait_for(std::chrono::seconds{0}) == std::future_status::ready)
        entry.last = entry.running.get();
    std::erase_if(entries_, [&](const auto& each) {
      return !each.second.running.valid() && now > each.second.last.stale_at + served_when_stale_for;
    });
    if (!entries_.contains(question) && entries_.size() >= questions_max)
      return error_answer({Errc::would_block, "the node is answering too many questions; try again"});
    Entry& entry = entries_[question];
    if (entry.running.valid() || now < entry.last.stale_at) return entry.last.answer;
    const auto started = start_threads([&] {
      entry.running = std::async(std::launch::async, [compute, life, now] {
        HttpAnswer answer = compute();
        const Clock::time_point end = Clock::now();
        return Computed{std::move(answer), end + std::max<Clock::duration>(life, 3 * (end - now))};
      });
    });
    return started ? entry.last.answer : error_answer({Errc::would_block, started.error().detail});
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t questions_max = 64;
  static constexpr std::chrono::seconds served_when_stale_for{5};
  struct Computed {
    HttpAnswer answer = pending_answer();
    Clock::time_point stale_at{};
  };
  struct Entry {
    Computed last;
    std::future<Computed> running;
  };

  std::map<std::string, Entry> entries_;
};

}  // namespace boato
