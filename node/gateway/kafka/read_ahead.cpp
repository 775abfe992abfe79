// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/read_ahead.hpp"

#include "node/gateway/kafka/mapping.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t ahead_bytes = std::size_t{2} << 20;
constexpr std::size_t reader_bytes = 2 * ahead_bytes;  // with the page that it has returned

}  // namespace

Fetched ReadAhead::read(PartitionLog& log, std::int64_t offset, std::size_t bytes_max) {
  if (covers(offset)) {
    while (!events_.empty() && offset_of(events_.front()) < offset) events_.pop_front();
    begin_ = offset;
    Fetched fetched{.more = true};
    for (std::size_t size = 0; size <= std::min(bytes_max, ahead_bytes);) {
      if (fetched.events.size() < events_.size()) {
        size +=
            record_bytes_min + fetched.events.emplace_back(events_[fetched.events.size()]).payload().size();
      } else if (!poll()) {
        stop();
        break;
      }
    }
    if (!fetched.events.empty()) return fetched;
  }
  stop();
  Fetched fetched = read_history(log, offset, bytes_max);
  if (fetched.more && !fetched.events.empty()) start(log, offset, fetched.events);
  return fetched;
}

void ReadAhead::start(PartitionLog& log, std::int64_t offset, const std::vector<Event>& page) {
  if (budget_->bytes + reader_bytes > budget_->bytes_max / 2) return;
  const auto topic = log.open();
  if (!topic) return;
  auto subscription = log.peer().subscribe(
      topic->name(), {.from = Start::number(page.back().number() + 1), .queue_bytes_max = ahead_bytes});
  if (!subscription) return;
  subscription_ = std::move(*subscription);
  budget_->bytes += reader_bytes;
  events_.assign(page.begin(), page.end());
  begin_ = offset;
  end_ = offset_of(page.back()) + 1;
}

// False: the history has ended, has a gap, or does not arrive.
bool ReadAhead::poll() {
  const auto items = subscription_->poll(std::chrono::seconds{1});
  if (!items || items->empty()) return false;
  for (const Item& item : *items) {
    if (const auto* event = std::get_if<Event>(&item); event && offset_of(*event) >= end_) {
      events_.push_back(*event);
      end_ = offset_of(*event) + 1;
      continue;
    }
    using Kind = Status::Kind;
    const auto* status = std::get_if<Status>(&item);
    if (!status || (status->kind != Kind::ready && status->kind != Kind::lagging &&
                    status->kind != Kind::member_joined && status->kind != Kind::member_left))
      return false;
  }
  return true;
}

void ReadAhead::stop() {
  if (!running()) return;
  subscription_.reset();
  events_.clear();
  budget_->bytes -= reader_bytes;
}

}  // namespace boato::gateway::kafka
