// SPDX-License-Identifier: Apache-2.0
// What is behind a Subscription. No method waits. The calls run on the loop thread, and their source must
// outlive them. Every other method may be called from any thread.
#pragma once

#include <boato/subscription.hpp>

#include "node/engine/base/api_call.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

namespace boato {

class ReadyFlag;
struct CarriedEvent;
struct PeerCommon;

class ItemSource {
 public:
  ItemSource() = default;
  virtual ~ItemSource() = default;
  ItemSource(const ItemSource&) = delete;
  ItemSource& operator=(const ItemSource&) = delete;

  // The items that wait, perhaps none. With Commit::before, would_block means that commit_ahead() must
  // succeed first.
  virtual Result<std::vector<Item>> take_items(std::size_t /*items_max*/) {
    return Error{Errc::not_allowed, "a subscription with a handler cannot be polled"};
  }
  // Completes when the replicas keep the commit of the items that take_items() holds back. After a timeout,
  // take_items() goes on holding them back.
  virtual ApiCall<void> commit_ahead() { co_return {}; }
  // It is up while take_items() has something to say. Null with a handler.
  [[nodiscard]] virtual std::shared_ptr<ReadyFlag> flag() const { return nullptr; }
  // Replaces the flag, which may be that of another source.
  virtual void set_flag(const std::shared_ptr<ReadyFlag>& /*flag*/) {}

  // The taker passes events on to a client. The test says whether that client has not read one of them yet.
  using UnreadTest = std::function<bool(const CarriedEvent&)>;
  virtual void set_unread_test(const UnreadTest& /*test*/) {}

  // Marks the events that were handed out as taken: all of them, or one stream up to an event.
  virtual Result<void> commit(const std::optional<EventId>& /*upto*/) {
    return Error{Errc::not_allowed, "only a durable subscription or a consumer group can commit"};
  }
  // Completes when the replicas keep what commit() has marked.
  virtual ApiCall<void> store_commit(Duration /*within*/) { co_return {}; }
  // The source of one partition, or null.
  [[nodiscard]] virtual std::shared_ptr<ItemSource> partition(std::string_view /*topic*/) const {
    return nullptr;
  }
  // It completes only when no handler has an earlier event any more, except one that runs in `caller`.
  virtual ApiCall<void> seek(Start /*to*/, Duration /*within*/, std::thread::id /*caller*/) {
    co_return Error{Errc::not_allowed, "only a subscription to a topic can seek"};
  }

  [[nodiscard]] virtual bool is_paused() const { return false; }
  virtual void pause() = 0;
  virtual void resume() = 0;
  virtual void cancel() = 0;

  // It is set before the application has the subscription.
  std::shared_ptr<PeerCommon> peer;
};

}  // namespace boato
