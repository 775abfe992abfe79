// SPDX-License-Identifier: Apache-2.0
// The queues whose handles have news for the loop, so that it need not visit the others.
#pragma once

#include "overlay/base/strong.hpp"

#include <atomic>
#include <mutex>
#include <utility>
#include <vector>

namespace boato {

class QueuePokes {
 public:
  // Any thread.
  void add(TopicTag queue) {
    const std::lock_guard lock{mutex_};
    queues_.push_back(queue);
    any_ = true;
  }
  [[nodiscard]] std::vector<TopicTag> take() {
    if (!any_) return {};
    const std::lock_guard lock{mutex_};
    any_ = false;
    return std::exchange(queues_, {});
  }

 private:
  std::mutex mutex_;
  std::vector<TopicTag> queues_;  // guarded by mutex_
  std::atomic<bool> any_{false};
};

}  // namespace boato
