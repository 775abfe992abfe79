// SPDX-License-Identifier: Apache-2.0
#include "node/host/queues/group_feed.hpp"

#include "node/util/units.hpp"

#include <fcntl.h>
#include <sys/eventfd.h>

namespace boato {
namespace {

constexpr std::uint64_t group_window_max = 2048;
constexpr std::size_t group_window_bytes = std::size_t{4} << 20;
constexpr Duration group_window_time = std::chrono::milliseconds{100};  // of work that a member buffers
constexpr Duration group_stall_max = std::chrono::minutes{5};

std::size_t cost_of(const Event& event) { return event.payload().size() + 256; }

}  // namespace

GroupFeed::GroupFeed(std::shared_ptr<QueueHandle> queue, std::string pattern, const SubscribeOptions& options,
                     Handler handler)
    : LeaseFeed{std::move(queue), std::move(pattern), handler != nullptr},
      handler_{std::move(handler)},
      commit_{options.commit},
      handed_bytes_max_{options.queue_bytes_max} {
  if (!handler_) readable_ = FileHandle{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE)};
}

std::uint64_t GroupFeed::room() const {
  if (!handed_.empty() && handed_bytes_ >= handed_bytes_max_) return 0;
  return window_ - std::min<std::uint64_t>(window_, entries_.size());
}

void GroupFeed::on_changed() {
  const bool readable = has_items() || cancelled_ || closed_;
  if (handler_ || std::exchange(shown_, readable) == readable) return;
  eventfd_t count = 1;
  if (readable)
    ::eventfd_write(readable_.get(), count);
  else
    ::eventfd_read(readable_.get(), &count);
}

void GroupFeed::share_poll_fd(int other) {
  const Lock lock{mutex_};
  ::dup3(other, readable_.get(), O_CLOEXEC);
  shown_ = false;
  on_changed();
}

void GroupFeed::drop_handed() {
  handed_.clear();
  handed_bytes_ = 0;
}

void GroupFeed::take(std::vector<Lease>& leases) {
  if (const Lock lock{mutex_}; entries_.empty()) {
    drained_at_ = Clock::now();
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
  if (Clock::now() - progress_at_ > group_stall_max) return;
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
  progress_at_ = Clock::now();
  if (progress_at_ - drained_at_ < group_window_time) {
    ++window_;
  } else {
    window_ /= 2;
    drained_at_ = progress_at_;
  }
  window_ =
      std::max<std::uint64_t>(1, std::min({window_, group_window_max, group_window_bytes / cost_of(event)}));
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
      const Lock lock{mutex_};
      if (!result) ack_error_ = result.error();
      ++acks_answered_;
      changed_.notify_all();
    };
    if (queue_->submit(SettleRequest{queue::Action::ack, lease.id, {}, answered}))
      ++acks_sent_;
    else
      ack_error_ = queue_->closed_error();
  }
}

Result<void> GroupFeed::await_acknowledgements(Lock& lock, Duration within) {
  const std::uint64_t sent = acks_sent_;
  if (!changed_.wait_for(lock, bounded(within), [&] { return acks_answered_ >= sent; }))
    return queue_->timeout_error("too few replicas confirmed the commit in time; it may still succeed");
  if (auto error = std::exchange(ack_error_, std::nullopt)) return std::move(*error);
  return {};
}

Result<void> GroupFeed::commit(const std::optional<EventId>& upto, Duration within) {
  Lock lock{mutex_};
  if (cancelled_) return Error{Errc::closed, "the subscription is cancelled"};
  if (closed_) return *closed_;
  if (!upto) {
    acknowledge(handed_.size());
  } else if (const auto at = std::ranges::find(handed_, *upto, [](const Lease& l) { return l.event().id(); });
             at != handed_.end()) {
    acknowledge(static_cast<std::size_t>(at - handed_.begin()) + 1);
  }
  return within > Duration{0} ? await_acknowledgements(lock, within) : Result<void>{};
}

Result<std::vector<Item>> GroupFeed::poll(Duration within, std::size_t items_max) {
  if (handler_) return ItemSource::poll(within, items_max);
  Lock lock{mutex_};
  progress_at_ = commit_ == Commit::manual && !handed_.empty() ? progress_at_ : Clock::now();
  if (commit_ == Commit::after) acknowledge(handed_.size());
  if (within > Duration{0})
    changed_.wait_for(lock, bounded(within), [this] { return has_items() || cancelled_ || closed_; });
  if (cancelled_) return Error{Errc::closed, "the subscription is cancelled"};
  if (closed_ && !has_items()) return *closed_;
  std::vector<Item> items;
  for (; has_items() && items.size() < items_max; entries_.pop_front()) {
    if (auto* lease = std::get_if<Lease>(&entries_.front()))
      items.emplace_back(note_handed(std::move(*lease)));
    else
      items.push_back(std::move(*std::get_if<Item>(&entries_.front())));
  }
  on_changed();
  if (items.empty()) return items;
  queue_->poke();
  if (commit_ != Commit::before) return items;
  acknowledge(handed_.size());
  if (auto committed = await_acknowledgements(lock, std::max(within, Lease::default_within)); !committed)
    return committed.error();
  return items;
}

// With Commit::before, an event whose commit fails is not handed out. It may then be lost, but never
// repeated.
void GroupFeed::hand_out(Entry entry) {
  auto* lease = std::get_if<Lease>(&entry);
  if (!lease) return handler_(*std::get_if<Item>(&entry));
  Lock lock{mutex_};
  const Item event = note_handed(std::move(*lease));
  queue_->poke();
  if (commit_ == Commit::before) {
    acknowledge(handed_.size());
    if (!await_acknowledgements(lock, Lease::default_within)) return;
  }
  lock.unlock();
  handler_(event);
  lock.lock();
  if (commit_ == Commit::after) acknowledge(handed_.size());
}

}  // namespace boato
