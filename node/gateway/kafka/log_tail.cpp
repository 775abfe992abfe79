// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/log_tail.hpp"

#include "node/gateway/kafka/mapping.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t tail_bytes_max = std::size_t{16} << 20;

// An estimate.
std::size_t memory_of(const Event& event) {
  return event.payload().size() + event.key().size() + 128 * (1 + event.attributes().size());
}

}  // namespace

bool LogTail::add(const Item& item) {
  const std::lock_guard lock{mutex_};
  if (const auto* event = std::get_if<Event>(&item)) {
    broken_ = broken_ || offset_of(*event) < end_;
    if (!broken_) {
      events_.push_back(*event);
      end_ = offset_of(*event) + 1;
      const std::size_t size = memory_of(*event);
      bytes_ += size;
      budget_->bytes += size;
    }
    while (!events_.empty() && (bytes_ > tail_bytes_max || budget_->bytes > budget_->bytes_max)) evict();
  } else if (const auto* gap = std::get_if<Gap>(&item); gap && gap->reason == Gap::Reason::not_for_you) {
    end_ = std::max(end_, static_cast<std::int64_t>(gap->last));
  } else if (gap) {
    // The replicas decide what a reader of these offsets gets.
    while (!events_.empty()) evict();
    begin_ = end_ = std::max(end_, static_cast<std::int64_t>(gap->last));
  } else if (const auto* status = std::get_if<Status>(&item)) {
    using Kind = Status::Kind;
    if (status->kind != Kind::topic_refused && status->kind != Kind::closed && status->kind != Kind::fenced)
      return false;
    broken_ = true;
  }
  return !std::exchange(waking_, true);
}

void LogTail::woken() {
  const std::lock_guard lock{mutex_};
  waking_ = false;
}

void LogTail::age() {
  const std::lock_guard lock{mutex_};
  while (!events_.empty() && offset_of(events_.front()) < aged_) evict();
  aged_ = end_;
}

void LogTail::evict() {
  const std::size_t size = memory_of(events_.front());
  bytes_ -= size;
  budget_->bytes -= size;
  begin_ = offset_of(events_.front()) + 1;
  events_.pop_front();
}

std::optional<Fetched> LogTail::read(std::int64_t offset, std::size_t bytes_max) const {
  const std::lock_guard lock{mutex_};
  if (broken_ || offset < begin_ || offset > end_) return std::nullopt;
  Fetched fetched;
  auto at = std::ranges::lower_bound(events_, offset, {}, offset_of);
  for (std::size_t size = 0; at != events_.end() && size <= bytes_max; ++at) {
    fetched.events.push_back(*at);
    size += at->payload().size() + record_bytes_min;
  }
  fetched.more = at != events_.end();
  if (!fetched.more && offset < end_) fetched.end = end_;
  return fetched;
}

std::int64_t LogTail::end() const {
  const std::lock_guard lock{mutex_};
  return end_;
}

bool LogTail::broken() const {
  const std::lock_guard lock{mutex_};
  return broken_;
}

}  // namespace boato::gateway::kafka
