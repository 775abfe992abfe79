// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/read_ahead.hpp"

#include "node/gateway/kafka/mapping.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t ahead_bytes = std::size_t{2} << 20;
constexpr std::size_t reader_bytes = 3 * ahead_bytes;  // with the prepared batch and its events

}  // namespace

Async<FetchedBatch> ReadAhead::read(std::int64_t offset, std::size_t bytes_max) {
  const Semaphore::Permit permit = co_await exclusive_.acquire();
  FetchedBatch batch = std::exchange(prepared_, {});
  if (batch.count == 0 || batch.bytes.size() > bytes_max) batch = co_await next_batch(bytes_max);
  if (batch.count == 0 || offset != next_) {
    unsubscribe();
    const Fetched page = co_await read_history(*log_, offset, bytes_max);
    if (page.more && !page.events.empty()) co_await start(page.events);
    batch = co_await encode(page, bytes_max);
  }
  next_ = batch.next;
  co_return std::move(batch);
}

Async<> ReadAhead::prepare(std::shared_ptr<ReadAhead> reader, std::size_t bytes_max) {
  const Semaphore::Permit permit = co_await reader->exclusive_.acquire();
  if (reader->prepared_.count == 0) reader->prepared_ = co_await reader->next_batch(bytes_max);
}

Async<FetchedBatch> ReadAhead::next_batch(std::size_t bytes_max) {
  if (!subscription_) co_return FetchedBatch{};
  while (!events_.empty() && offset_of(events_.front()) < next_) events_.pop_front();
  Fetched page{.more = true};
  for (std::size_t size = 0; subscription_ && size <= std::min(bytes_max, ahead_bytes);) {
    if (page.events.size() < events_.size()) {
      size += record_bytes_min + page.events.emplace_back(events_[page.events.size()]).payload().size();
      continue;
    }
    const auto items = co_await log_->peer().poll(*subscription_, std::chrono::seconds{1}, 256);
    if (!items || !take(*items)) unsubscribe();
  }
  co_return co_await encode(page, bytes_max);
}

Async<FetchedBatch> ReadAhead::encode(const Fetched& page, std::size_t bytes_max) {
  co_return co_await log_->peer().loop().work([&] { return encode_fetched(page, bytes_max); });
}

Async<> ReadAhead::start(const std::vector<Event>& page) {
  const auto has_budget = [&] { return budget_->bytes + reader_bytes <= budget_->bytes_max / 2; };
  if (!has_budget()) co_return;
  const auto topic = co_await log_->open();
  if (!topic) co_return;
  SubscribeOptions options{.from = Start::number(page.back().number() + 1),
                           .queue_bytes_max = ahead_bytes,
                           .all_partitions = false};
  auto subscription = co_await log_->peer().subscribe(topic->name(), std::move(options), nullptr);
  if (!subscription || !has_budget()) co_return;  // other readers may have started meanwhile
  subscription_ = std::move(*subscription);
  budget_->bytes += reader_bytes;
  events_.assign(page.begin(), page.end());
  end_ = offset_of(page.back()) + 1;
}

// False: the history has ended, has a gap, or does not arrive.
bool ReadAhead::take(const std::vector<Item>& items) {
  for (const Item& item : items) {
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
  return !items.empty();
}

void ReadAhead::unsubscribe() {
  if (!subscription_) return;
  subscription_.reset();
  events_.clear();
  budget_->bytes -= reader_bytes;
}

}  // namespace boato::gateway::kafka
