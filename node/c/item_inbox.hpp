// SPDX-License-Identifier: Apache-2.0
// Holds a responder's requests or a consumer's messages until the application takes them. The limits of the
// responder or the consumer bound their number.
#pragma once

#include "node/c/items.hpp"
#include "node/util/file_handle.hpp"

#include <sys/eventfd.h>

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>

namespace boato::c {

class ItemInbox {
 public:
  ~ItemInbox() { release_messages(); }

  // Gives back the present and all later messages. The application has not seen them, so they have had no
  // try.
  void release_messages() {
    const std::lock_guard lock{mutex_};
    releases_ = true;
    for (const auto& item : std::exchange(items_, {}))
      if (item->lease) item->lease->release();
  }

  void put(std::unique_ptr<OwnedItem> item) {
    const std::lock_guard lock{mutex_};
    if (releases_ && item->lease) return item->lease->release();
    items_.push_back(std::move(item));
    ::eventfd_write(readable_.get(), 1);
    filled_.notify_one();
  }
  void end(Error why) {
    const std::lock_guard lock{mutex_};
    end_ = std::move(why);
    ::eventfd_write(readable_.get(), 1);
    filled_.notify_all();
  }
  [[nodiscard]] Result<std::unique_ptr<OwnedItem>> take(Duration within) {
    std::unique_lock lock{mutex_};
    if (!filled_.wait_for(lock, within, [this] { return end_ || !items_.empty(); }))
      return Error{Errc::timeout, "no item came in time"};
    if (end_) return *end_;
    std::unique_ptr<OwnedItem> item = std::move(items_.front());
    items_.pop_front();
    if (eventfd_t count = 0; items_.empty()) ::eventfd_read(readable_.get(), &count);
    return item;
  }
  [[nodiscard]] int fd() const { return readable_.get(); }

 private:
  std::mutex mutex_;
  std::condition_variable filled_;
  std::deque<std::unique_ptr<OwnedItem>> items_;
  std::optional<Error> end_;
  bool releases_ = false;
  FileHandle readable_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

}  // namespace boato::c
