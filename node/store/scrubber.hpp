// SPDX-License-Identifier: Apache-2.0
// Reads the whole store again and again on a thread of its own, so that damage is found while other replicas
// can still repair it. It makes the same checks as `boato doctor`.
#pragma once

#include "node/store/check.hpp"
#include "node/store/wal_format.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace boato {

struct ScrubLimits {
  std::uint64_t bytes_per_s = std::uint64_t{8} << 20;  // A batch counts as 1 KiB more than its size.
  std::chrono::milliseconds pause_least{10'000}, pause_most = std::chrono::hours{24};
  unsigned pause_per_work = 500;  // The pause is so many times the CPU time of the last pass.
};

class Scrubber {
 public:
  struct Findings {
    std::vector<RowId> suspects{};
    bool has_faults = false;
    std::string damage{};  // as in StoreFacts; two passes in a row have found some
  };

  // `on_found` runs on the scrubber's thread.
  Scrubber(WalFolder folder, const ScrubLimits& limits, std::function<void(Findings)> on_found);
  ~Scrubber();
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  // Ends the pause. Damage seldom comes alone.
  void hurry();

 private:
  void run();
  [[nodiscard]] StoreFacts pass();

  const WalFolder folder_;
  const ScrubLimits limits_;
  const std::function<void(Findings)> on_found_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::atomic<bool> stops_{false};
  bool hurries_ = false;
  std::thread thread_;
};

}  // namespace boato
