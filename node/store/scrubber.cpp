// SPDX-License-Identifier: Apache-2.0
#include "node/store/scrubber.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

namespace boato {
namespace {

std::chrono::microseconds thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds{time.tv_sec} + std::chrono::microseconds{time.tv_nsec / 1000};
}

}  // namespace

Scrubber::Scrubber(WalFolder folder, const ScrubLimits& limits, std::function<void(Findings)> on_found)
    : folder_{std::move(folder)}, limits_{limits}, on_found_{std::move(on_found)}, thread_{[this] {
        run();
      }} {}

Scrubber::~Scrubber() {
  stops_ = true;
  hurry();
  thread_.join();
}

void Scrubber::hurry() {
  const std::lock_guard lock{mutex_};
  hurries_ = true;
  wake_.notify_all();
}

StoreFacts Scrubber::pass() {
  StoreFacts facts;
  std::uint64_t paid = 0;
  const auto throttle = [&](std::uint64_t batches) {
    if (!facts.suspects.empty()) on_found_({std::exchange(facts.suspects, {})});
    const std::uint64_t bytes = facts.bytes - std::exchange(paid, facts.bytes) + 1024 * batches;
    std::unique_lock lock{mutex_};
    wake_.wait_for(lock, std::chrono::microseconds{bytes * 1'000'000 / limits_.bytes_per_s},
                   [this] { return stops_.load(); });
  };
  static_cast<void>(check_store(folder_.path, folder_.vfs, facts, throttle, &stops_));
  return facts;
}

void Scrubber::run() {
  for (std::chrono::microseconds pause = limits_.pause_least; !stops_;) {
    {
      std::unique_lock lock{mutex_};
      wake_.wait_for(lock, pause, [this] { return hurries_; });
      hurries_ = false;
    }
    if (stops_) return;
    const auto began = thread_cpu_time();
    StoreFacts facts = pass();
    if (!facts.damage.empty()) facts = pass();  // One read may fail by chance.
    if (facts.has_faults || !facts.damage.empty()) on_found_({{}, facts.has_faults, facts.damage});
    pause = std::clamp<std::chrono::microseconds>((thread_cpu_time() - began) * limits_.pause_per_work,
                                                  limits_.pause_least, limits_.pause_most);
  }
}

}  // namespace boato
