// SPDX-License-Identifier: Apache-2.0
// The inboxes of one peer's queue consumers. Any thread.
#pragma once

#include "node/c/item_inbox.hpp"

#include <vector>

namespace boato::c {

class Consumers {
 public:
  void add(const std::shared_ptr<ItemInbox>& inbox) {
    const std::lock_guard lock{mutex_};
    std::erase_if(inboxes_, [](const auto& known) { return known.expired(); });
    inboxes_.push_back(inbox);
  }
  // Call it before the peer closes. Messages that are still leased afterwards count as tried.
  void release_messages() {
    const std::lock_guard lock{mutex_};
    for (const auto& known : inboxes_)
      if (const auto inbox = known.lock()) inbox->release_messages();
  }

 private:
  std::mutex mutex_;
  std::vector<std::weak_ptr<ItemInbox>> inboxes_;
};

}  // namespace boato::c
