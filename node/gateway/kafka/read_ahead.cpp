// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/read_ahead.hpp"

#include "node/gateway/kafka/mapping.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t ahead_bytes = std::size_t{2} << 20;
constexpr std::size_t reader_bytes = 3 * ahead_bytes;  // with the prepared batch and its events

}  // namespace

FetchedBatch ReadAhead::read(PartitionLog& log, std::int64_t offset, std::size_t bytes_max) {
  const std::lock_guard lock{mutex_};
  FetchedBatch batch = std::exchange(prepared_, {});
  if (batch.count == 0 || batch.bytes.size() > bytes_max) batch = next_batch(bytes_max);
  if (batch.count == 0 || offset != next_) {
    unsubscribe();
    const Fetched page = read_history(log, offset, bytes_max);
    if (page.more && !page.events.empty()) start(log, page.events);
    batch = encode_fetched(page, bytes_max);
  }
  next_ = batch.next;
  return batch;
}

void ReadAhead::prepare(std::size_t bytes_max) {
  const std::lock_guard lock{mutex_};
  if (prepared_.count == 0) prepared_ = next_batch(bytes_max);
}

FetchedBatch ReadAhead::next_batch(std::size_t bytes_max) {
  if (!subscription_) return {};
  while (!events_.empty() && offset_of(events_.front()) < next_) events_.pop_front();
  Fetched page{.more = true};
  for (std::size_t size = 0; subscription_ && size <= std::min(bytes_max, ahead_bytes);) {
    if (page.events.size() < events_.size())
      size += record_bytes_min + page.events.emplace_back(events_[page.events.size()]).payload().size();
    else if (!poll())
      unsubscribe();
  }
  return encode_fetched(page, bytes_max);
}

void ReadAhead::start(PartitionLog& log, const std::vector<Event>& page) {
  if (budget_->bytes + reader_bytes > budget_->bytes_max / 2) return;
  const auto topic = log.open();
  if (!topic) return;
  auto subscription = log.peer().subscribe(
      topic->name(), {.from = Start::number(page.back().number() + 1), .queue_bytes_max = ahead_bytes});
  if (!subscription) return;
  subscription_ = std::move(*subscription);
  budget_->bytes += reader_bytes;
  events_.assign(page.begin(), page.end());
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
  const std::lock_guard lock{mutex_};
  unsubscribe();
}

void ReadAhead::unsubscribe() {
  if (!subscription_) return;
  subscription_.reset();
  events_.clear();
  budget_->bytes -= reader_bytes;
}

}  // namespace boato::gateway::kafka
