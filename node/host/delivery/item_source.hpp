// SPDX-License-Identifier: Apache-2.0
// What is behind a Subscription. Every method may be called from any thread.
#pragma once

#include <boato/subscription.hpp>

#include <optional>
#include <vector>

namespace boato {

class ItemSource {
 public:
  ItemSource() = default;
  virtual ~ItemSource() = default;
  ItemSource(const ItemSource&) = delete;
  ItemSource& operator=(const ItemSource&) = delete;

  virtual Result<std::vector<Item>> poll(Duration /*within*/, std::size_t /*items_max*/) {
    return Error{Errc::not_allowed, "a subscription with a handler cannot be polled"};
  }
  [[nodiscard]] virtual int poll_fd() const { return -1; }
  // poll_fd() becomes a copy of that of another source. It is a semaphore that counts the readable sources.
  virtual void share_poll_fd(int /*other*/) {}
  virtual Result<void> commit(const std::optional<EventId>& /*upto*/, Duration /*within*/) {
    return Error{Errc::not_allowed, "only a durable subscription or a consumer group can commit"};
  }
  virtual Result<void> commit_in(std::string_view /*topic*/, const EventId& upto, Duration within) {
    return commit(upto, within);
  }
  virtual Result<void> seek(Start /*to*/, Duration /*within*/) {
    return Error{Errc::not_allowed, "only a subscription to a topic can seek"};
  }
  virtual void pause() = 0;
  virtual void resume() = 0;
  virtual void cancel() = 0;
};

}  // namespace boato
