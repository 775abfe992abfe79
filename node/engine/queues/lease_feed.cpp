// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/lease_feed.hpp"

#include "overlay/effects/unknown_loss.hpp"

namespace boato {
namespace {

// Then other handlers and callbacks get the delivery thread.
constexpr std::size_t entries_per_run = 256;

bool is_lease(const std::variant<Lease, Item>& entry) { return std::holds_alternative<Lease>(entry); }

}  // namespace

std::deque<LeaseFeed::Entry>::iterator LeaseFeed::next_entry() {
  if (paused_) return entries_.end();
  return held_up_ ? std::ranges::find_if_not(entries_, is_lease) : entries_.begin();
}

// Commit::before has acknowledged an event, or is doing so, and the handler has not had it.
bool LeaseFeed::owes_event() const {
  const auto is_event = [](const Entry& entry) {
    return !is_lease(entry) && std::holds_alternative<Event>(std::get<Item>(entry));
  };
  return has_handler_ && !paused_ && (held_up_ || std::ranges::any_of(entries_, is_event));
}

// An executor may run the task at once, so the mutex is released first.
void LeaseFeed::publish_change(Lock& lock) {
  on_changed();
  changes_.notify();
  if (!has_handler_ || scheduled_ || next_entry() == entries_.end()) return;
  scheduled_ = true;
  lock.unlock();
  queue_->peer().delivery->post([self = shared_from_this()] { self->run_handler(); });
}

void LeaseFeed::release_buffered() { taken_ -= std::erase_if(entries_, is_lease); }

bool LeaseFeed::is_paused() const {
  const Lock lock{mutex_};
  return paused_;
}

void LeaseFeed::pause() {
  Lock lock{mutex_};
  paused_ = true;
  release_buffered();
  publish_change(lock);
  queue_->poke();
}

void LeaseFeed::resume() {
  Lock lock{mutex_};
  paused_ = false;
  publish_change(lock);
  queue_->poke();
}

void LeaseFeed::cancel() {
  Lock lock{mutex_};
  is_ending_ = true;
  release_buffered();
  running_.exclude_others(lock);
  if (owes_event()) {
    const auto is_paid = [this] {
      const Lock again{mutex_};
      return !owes_event();
    };
    lock.unlock();
    queue_->peer().delivery->let_handlers_run(changes_, is_paid, Lease::default_within);
    lock.lock();
  }
  cancelled_ = true;
  entries_.clear();
  running_.exclude_others(lock);
  drop_handed();
  publish_change(lock);
  queue_->poke();
}

std::optional<std::uint64_t> LeaseFeed::demand() {
  const Lock lock{mutex_};
  if (cancelled_) return std::nullopt;
  return paused_ || is_ending_ ? 0 : room();
}

void LeaseFeed::take(std::vector<Lease>& leases) {
  Lock lock{mutex_};
  if (is_ending_ || paused_) return;
  open_leases_->fetch_add(leases.size());
  taken_ += leases.size();
  for (Lease& lease : leases) {
    QueueAccess::state(lease).open_leases = open_leases_;
    entries_.emplace_back(std::move(lease));
  }
  leases.clear();
  publish_change(lock);
}

std::uint64_t LeaseFeed::unhandled() {
  const Lock lock{mutex_};
  if (!has_handler_) return 0;
  return static_cast<std::uint64_t>(std::ranges::count_if(entries_, is_lease)) +
         (is_handling_lease_ || held_up_ ? 1 : 0);
}

void LeaseFeed::tell(Item item) {
  Lock lock{mutex_};
  if (cancelled_) return;
  entries_.emplace_back(std::move(item));
  publish_change(lock);
}

void LeaseFeed::tell(Status::Kind kind, std::string detail) {
  Status status;
  status.kind = kind;
  status.topic = topic_;
  status.detail = std::move(detail);
  tell(std::move(status));
}

void LeaseFeed::on_news(Time, const QueueNews& news) {
  if (news.ready && !told_.ready) tell(Status::Kind::ready);
  if (news.no_quorum && !told_.no_quorum) tell(Status::Kind::no_quorum, news.no_quorum->detail);
  if (!news.no_quorum && told_.no_quorum) tell(Status::Kind::quorum_back);
  if (news.loss > 0) tell(Gap::unknown(topic_, news.lost_between, to_string(LossCause::other_log)));
  // The numbers count the events that the binding has missed. Their IDs are not known.
  if (told_.ready && news.missed > told_.missed)
    tell(Gap{topic_, std::nullopt, told_.missed + 1, news.missed, Gap::Reason::expired});
  told_ = news;
}

void LeaseFeed::on_closed(const Error& why) {
  Status status;
  status.kind = Status::Kind::closed;
  status.topic = topic_;
  status.detail = why.detail;
  status.number = static_cast<std::uint64_t>(why.code);  // the control server reports this code
  tell(std::move(status));
  Lock lock{mutex_};
  closed_ = why;
  release_buffered();
  drop_handed();
  publish_change(lock);
}

void LeaseFeed::run_handler() {
  Lock lock{mutex_};
  running_.take();
  for (std::size_t i = 0; i < entries_per_run && next_entry() != entries_.end(); ++i) {
    const auto next = next_entry();
    Entry entry = std::move(*next);
    entries_.erase(next);
    is_handling_lease_ = is_lease(entry);
    lock.unlock();
    hand_out(std::move(entry));
    lock.lock();
    is_handling_lease_ = false;
  }
  running_.release();
  scheduled_ = false;
  publish_change(lock);
}

void NotifyFeed::set_limits(std::uint32_t at_once, std::optional<std::uint64_t> count) {
  const Lock lock{mutex_};
  at_once_ = at_once;
  count_ = count.value_or(UINT64_MAX);
  queue_->poke();
}

std::uint64_t NotifyFeed::room() const {
  return std::min(at_once_ - std::min(at_once_, open_leases_->load()), count_ - std::min(count_, taken_));
}

void NotifyFeed::hand_out(Entry entry) {
  if (auto* lease = std::get_if<Lease>(&entry)) {
    QueueAccess::hand_out(*lease);
    return handler_(std::move(*lease));
  }
  if (!on_status_) return;
  const Item* item = std::get_if<Item>(&entry);
  if (const auto* status = std::get_if<Status>(item)) on_status_(*status);
  if (const auto* gap = std::get_if<Gap>(item); gap && gap->between) {
    Status loss;
    loss.kind = Status::Kind::topic_refused;
    loss.topic = gap->topic;
    loss.detail = "a majority of the queue's replicas lost its state: messages may be missing, or come again";
    on_status_(loss);
  }
}

}  // namespace boato
