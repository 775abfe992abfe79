// SPDX-License-Identifier: Apache-2.0
// Holds a responder's requests until the application takes them. The responder's own limits bound their
// number.
#pragma once

#include <boato/request.hpp>

#include "node/util/file_handle.hpp"

#include <sys/eventfd.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

namespace boato::c {

class RequestInbox {
 public:
  void put(Request request) {
    const std::lock_guard lock{mutex_};
    requests_.push_back(std::move(request));
    ::eventfd_write(readable_.get(), 1);
    filled_.notify_one();
  }
  [[nodiscard]] std::optional<Request> take(Duration within) {
    std::unique_lock lock{mutex_};
    if (!filled_.wait_for(lock, within, [this] { return !requests_.empty(); })) return std::nullopt;
    Request request = std::move(requests_.front());
    requests_.pop_front();
    if (eventfd_t count = 0; requests_.empty()) ::eventfd_read(readable_.get(), &count);
    return request;
  }
  [[nodiscard]] int fd() const { return readable_.get(); }

 private:
  std::mutex mutex_;
  std::condition_variable filled_;
  std::deque<Request> requests_;
  FileHandle readable_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

}  // namespace boato::c
