// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/group_feed.hpp"

#include "node/util/units.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::uint64_t group_window_max = 2048;
constexpr std::size_t group_window_bytes = std::size_t{4} << 20;
constexpr Duration group_window_time = std::chrono::milliseconds{100};  // of work that a member buffers
constexpr Duration group_stall_max = std::chrono::minutes{5};

std::size_t cost_of(const Event& event) { return event.payload().size() + 256; }

}  // namespace

GroupFeed::GroupFeed(PendingCalls& calls, std::shared_ptr<QueueHandle> queue, std::string pattern,
                     const SubscribeOptions& options, Handler handler)
    : LeaseFeed{std::move(queue), std::move(pattern), handler != nullptr},
      calls_{calls},
      handler_{std::move(handler)},
      commit_{options.commit},
      handed_bytes_max_{options.queue_bytes_max} {}

std::uint64_t GroupFeed::room() const {
  if (!handed_.empty() && handed_bytes_ >= handed_bytes_max_) return 0;
  return window_ - std::min<std::uint64_t>(window_, entries_.size());
}

void GroupFeed::on_changed() {
  const bool readable = has_items() || cancelled_ || closed_;
  if (!flag_ || std::exchange(shown_, readable) == readable) return;
  readable ? flag_->raise() : flag_->lower();
}

std::shared_ptr<ReadyFlag> GroupFeed::flag() const {
  const Lock lock{mutex_};
  return flag_;
}

void GroupFeed::set_flag(const std::shared_ptr<ReadyFlag>& flag) {
  const Lock lock{mutex_};
  flag_ = flag;
  shown_ = false;
  on_changed();
}

void GroupFeed::drop_handed() {
  handed_.clear();
  handed_bytes_ = 0;
}

void GroupFeed::take(std::vector<Lease>& leases) {
  if (const Lock lock{mutex_}; entries_.empty()) {
    drained_at_ = now();
    if (handed_.empty()) progress_at_ = drained_at_;
  }
  LeaseFeed::take(leases);
}

void GroupFeed::on_news(Time now, const QueueNews& news) {
  LeaseFeed::on_news(now, news);
  if (now < extend_at_) return;
  const Duration lease = queue_->options().lease;
  extend_at_ = now + lease / 3;
  const Lock lock{mutex_};
  if (now - progress_at_ > group_stall_max) return;
  for (Lease& handed : handed_) handed.extend(lease, Lease::Done{});
  for (Entry& entry : entries_)
    if (auto* buffered = std::get_if<Lease>(&entry)) buffered->extend(lease, Lease::Done{});
}

Time GroupFeed::next_deadline() {
  const Lock lock{mutex_};
  return handed_.empty() && entries_.empty() ? never : extend_at_;
}

// The window doubles with each round trip while the buffer drains quickly.
Event GroupFeed::note_handed(Lease lease) {
  Event event = lease.event();
  progress_at_ = now();
  if (progress_at_ - drained_at_ < group_window_time) {
    ++window_;
  } else {
    window_ /= 2;
    drained_at_ = progress_at_;
  }
  window_ = std::max<std::uint64_t>(
      1, std::min<std::uint64_t>({window_, group_window_max, group_window_bytes / cost_of(event)}));
  QueueAccess::hand_out(lease);
  handed_bytes_ += cost_of(event);
  handed_.push_back(std::move(lease));
  return event;
}

void GroupFeed::acknowledge(std::size_t count) {
  for (; count > 0; --count, handed_.pop_front()) {
    LeaseState& lease = QueueAccess::state(handed_.front());
    handed_bytes_ -= cost_of(lease.event);
    lease.on_drop.reset();
    const auto answered = [this, self = shared_from_this()](const Result<void>& result) {
      on_acknowledged(result);
    };
    if (queue_->submit(SettleRequest{queue::Action::ack, lease.id, {}, answered}))
      ++acks_sent_;
    else
      ack_error_ = queue_->closed_error();
  }
}

// With Commit::before, an event whose commit fails is not handed out. It may then be lost, but never
// repeated.
void GroupFeed::on_acknowledged(const Result<void>& result) {
  Lock lock{mutex_};
  if (!result) ack_error_ = result.error();
  if (++acks_answered_ < acks_sent_ || !std::exchange(held_up_, false)) return;
  if (!ack_error_ && !cancelled_)
    entries_.insert(entries_.begin(), std::make_move_iterator(ahead_.begin()),
                    std::make_move_iterator(ahead_.end()));
  ahead_.clear();
  publish_change(lock);
}

void GroupFeed::hold_back(std::vector<Item> events) {
  ack_error_.reset();
  acknowledge(handed_.size());
  held_up_ = acks_answered_ < acks_sent_;
  if (held_up_) ahead_ = std::move(events);
}

ApiCall<void> GroupFeed::store_commit(Duration within) {
  const std::uint64_t sent = [this] {
    const Lock lock{mutex_};
    return acks_sent_;
  }();
  const auto is_answered = [&] {
    const Lock lock{mutex_};
    return acks_answered_ >= sent;
  };
  const bool in_time = co_await calls_.until(is_answered, now() + bounded(within));
  if (!in_time)
    co_return queue_->timeout_error("too few replicas confirmed the commit in time; it may still succeed");
  const Lock lock{mutex_};
  if (auto error = std::exchange(ack_error_, std::nullopt)) co_return std::move(*error);
  co_return {};
}

Result<void> GroupFeed::commit(const std::optional<EventId>& upto) {
  const Lock lock{mutex_};
  if (cancelled_) return Error{Errc::closed, "the subscription is cancelled"};
  if (closed_) return *closed_;
  if (!upto) {
    acknowledge(handed_.size());
  } else if (const auto at = std::ranges::find(handed_, *upto, [](const Lease& l) { return l.event().id(); });
             at != handed_.end()) {
    acknowledge(static_cast<std::size_t>(at - handed_.begin()) + 1);
  }
  return {};
}

Result<std::vector<Item>> GroupFeed::take_items(std::size_t items_max) {
  if (handler_) return ItemSource::take_items(items_max);
  const Lock lock{mutex_};
  progress_at_ = commit_ == Commit::manual && !handed_.empty() ? progress_at_ : now();
  if (commit_ == Commit::after) acknowledge(handed_.size());
  if (cancelled_) return Error{Errc::closed, "the subscription is cancelled"};
  if (closed_ && !has_items()) return *closed_;
  // With Commit::before, the items of one call either all need a commit, or none does.
  const bool holds_back =
      commit_ == Commit::before && has_items() && std::holds_alternative<Lease>(*next_entry());
  std::vector<Item> items;
  while (has_items() && items.size() < items_max) {
    const auto next = next_entry();
    auto* lease = std::get_if<Lease>(&*next);
    if (commit_ == Commit::before && (lease != nullptr) != holds_back) break;
    if (lease)
      items.emplace_back(note_handed(std::move(*lease)));
    else
      items.push_back(std::move(*std::get_if<Item>(&*next)));
    entries_.erase(next);
  }
  const bool has_taken = !items.empty();
  if (has_taken) queue_->poke();
  if (has_taken && holds_back) hold_back(std::exchange(items, {}));
  on_changed();
  if (has_taken && holds_back) return Errc::would_block;
  return items;
}

void GroupFeed::hand_out(Entry entry) {
  auto* lease = std::get_if<Lease>(&entry);
  if (!lease) return handler_(*std::get_if<Item>(&entry));
  Lock lock{mutex_};
  const Item event = note_handed(std::move(*lease));
  queue_->poke();
  if (commit_ == Commit::before) return hold_back({event});
  lock.unlock();
  handler_(event);
  lock.lock();
  if (commit_ == Commit::after) acknowledge(handed_.size());
}

}  // namespace boato
