// SPDX-License-Identifier: Apache-2.0
// Puts the messages of a file into their queues.
#pragma once

#include "node/host/backup/job.hpp"

#include <map>

namespace boato::backup {

// The messages count as forwarded from the file. A queue therefore takes each of them once, and refuses none
// for its depth.
class QueueLoad {
 public:
  QueueLoad(Job& job, const Digest& file) : job_{job}, origin_{queue::hash_of(view(file)) | 1} {}

  // A queue that does not exist is created like a dead-letter queue.
  [[nodiscard]] Result<void> add(std::string_view name, const Queued& queued);
  [[nodiscard]] Result<void> finish() { return window_.drain(); }

 private:
  [[nodiscard]] Result<const Queue*> queue_named(std::string_view name);

  Job& job_;
  const std::uint64_t origin_;
  std::map<std::string, Queue, std::less<>> queues_;
  ReceiptWindow window_;
};

}  // namespace boato::backup
