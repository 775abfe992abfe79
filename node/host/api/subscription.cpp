// SPDX-License-Identifier: Apache-2.0
// The members of Subscription that may wait.
#include <boato/subscription.hpp>

#include "node/engine/delivery/item_source.hpp"
#include "node/host/api/blocking.hpp"

#include <poll.h>

namespace boato {

namespace {

Error empty_subscription() {
  return {Errc::closed, "this subscription was moved from, or never initialised"};
}

Result<std::vector<Item>> take_committed(ItemSource& source, std::size_t items_max) {
  for (;;) {
    auto items = source.take_items(items_max);
    if (items || items.error().code != Errc::would_block) return items;
    if (const auto stored = await_call(*source.peer, source.commit_ahead()); !stored) return stored.error();
  }
}

Result<void> commit_and_wait(ItemSource* source, const std::optional<EventId>& upto, Duration within) {
  if (!source) return empty_subscription();
  if (auto marked = source->commit(upto); !marked || within <= Duration{0}) return marked;
  return await_call(*source->peer, source->store_commit(within));
}

}  // namespace

Result<std::vector<Item>> Subscription::poll(Duration within, std::size_t items_max) {
  if (!state_) return empty_subscription();
  const SteadyTime deadline = steady_after(within);
  for (bool woken = false;;) {
    auto items = take_committed(*state_, items_max);
    // Commit::before gives a timeout while the replicas are slow.
    if (items ? !items->empty() : items.error().code != Errc::timeout) return items;
    const auto left = std::chrono::nanoseconds{deadline - std::chrono::steady_clock::now()}.count();
    if (left <= 0 || (woken && (state_->is_paused() || items_max == 0))) return items;
    const timespec wait{left / std::nano::den, left % std::nano::den};
    pollfd polled{poll_fd(), POLLIN, 0};
    woken = items && ::ppoll(&polled, 1, &wait, nullptr) > 0;
  }
}

Result<void> Subscription::commit(Duration within) {
  return commit_and_wait(state_.get(), std::nullopt, within);
}

Result<void> Subscription::commit(const EventId& upto, Duration within) {
  return commit_and_wait(state_.get(), upto, within);
}

Result<void> Subscription::commit(std::string_view topic, const EventId& upto, Duration within) {
  const std::shared_ptr<ItemSource> part = state_ ? state_->partition(topic) : nullptr;
  return commit_and_wait(part ? part.get() : state_.get(), upto, within);
}

Result<void> Subscription::seek(Start to, Duration within) {
  if (!state_) return empty_subscription();
  return await_call(*state_->peer, state_->seek(to, within, std::this_thread::get_id()));
}

}  // namespace boato
