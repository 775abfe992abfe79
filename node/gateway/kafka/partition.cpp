// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/partition.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr int appender_sweeps = 150, tail_sweeps = 10, index_sweeps = 1800, first_sweeps = 15;
constexpr auto partition_patience = std::chrono::seconds{1};
constexpr std::size_t stalled_reads_max = 4;

}  // namespace

void Partition::append(const Append& append, std::function<void(const Appended&)> done) {
  queued_.push_back(append);
  queued_answers_.push_back(std::move(done));
  if (!std::exchange(publishing_, true)) loop_.defer([self = shared_from_this()] { self->publish_queued(); });
}

// In this class, the callback of Loop::spawn keeps the partition alive for the coroutine.
void Partition::publish_queued() {
  publishing_ = !queued_.empty();
  if (!publishing_) return;
  loop_.spawn(appender_.append(std::exchange(queued_, {})),
              [self = shared_from_this(),
               answers = std::exchange(queued_answers_, {})](const std::vector<Appended>& results) {
                const bool exists = results.back().refusal.code != Code::unknown_topic_or_partition;
                self->appends_wanted_ = exists ? appender_sweeps : 0;
                for (std::size_t i = 0; i < results.size(); ++i) {
                  if (results[i].offset >= 0) self->acknowledged_end_ = results[i].offset + results[i].stored;
                  if (results[i].offset >= 0 && results[i].offset < self->first_)
                    self->first_ = 0;  // a new topic
                  answers[i](results[i]);
                }
                self->publish_queued();
              });
}

void Partition::follow(std::function<void(Code)> done) {
  if (tail_ && tail_->broken()) unfollow();
  tail_wanted_ = tail_sweeps;
  if (tail_) return done(Code::none);
  followers_.push_back(std::move(done));
  if (followers_.size() > 1) return;
  begin_wait();
  acknowledged_end_ = 0;  // it may be that of a removed topic
  loop_.spawn(subscribe_to_tail(), [self = shared_from_this()](Result<Following> following) {
    self->on_followed(std::move(following));
  });
}

Async<Result<Partition::Following>> Partition::subscribe_to_tail() {
  const auto topic = co_await log_->open();
  if (!topic) co_return topic.error();
  const auto bounds = co_await log_->peer().bounds(*topic, std::nullopt);
  if (!bounds) co_return Errc::timeout;
  first_ = first_offset(*topic, *bounds);
  first_holds_ = first_sweeps;
  Following following;
  following.tail = std::make_shared<LogTail>(static_cast<std::int64_t>(bounds->last), budget_);
  const auto wake = loop_.here([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->wake_watchers();
  });
  std::function<void(const Item&)> handler = [filled = following.tail, wake](const Item& item) {
    if (filled->add(item)) wake();
  };
  SubscribeOptions options{
      .from = Start::number(bounds->last + 1), .show_filtered = true, .all_partitions = false};
  auto subscription = co_await log_->peer().subscribe(topic->name(), std::move(options), std::move(handler));
  if (!subscription) co_return subscription.error();
  following.subscription = std::move(*subscription);
  co_return std::move(following);
}

void Partition::on_followed(Result<Following> following) {
  end_wait(!following);
  if (following) {
    tail_ = following->tail;
    subscription_ = std::move(following->subscription);
    tail_->woken();
  } else {
    tail_wanted_ = 0;
  }
  for (const auto& done : std::exchange(followers_, {}))
    done(following ? Code::none : read_error_code(following.error()));
}

void Partition::watch(const std::shared_ptr<Loop::Task>& task) {
  if (watchers_.size() == watchers_.capacity())
    std::erase_if(watchers_, [](const auto& watcher) { return watcher.expired(); });
  watchers_.push_back(task);
}

void Partition::wake_watchers() {
  if (!tail_) return;
  tail_->woken();
  if (tail_->broken()) unfollow();
  for (const auto& watcher : std::vector{watchers_})
    if (const auto task = watcher.lock()) (*task)();
}

// Cancelling waits for the subscription's handler, which only adds one item to the tail.
void Partition::unfollow() {
  tail_.reset();
  unclaimed_.reset();
  subscription_ = {};
}

void Partition::read(std::int64_t offset, std::size_t bytes_max, std::function<bool(FetchedBatch&)> done) {
  if (unclaimed_ && unclaimed_->first == offset && unclaimed_->second.bytes.size() <= bytes_max) {
    FetchedBatch batch = std::exchange(unclaimed_, {})->second;
    return static_cast<void>(done(batch));
  }
  if (FetchedBatch nothing; failed_ && waits_ >= stalled_reads_max) return static_cast<void>(done(nothing));
  begin_wait();
  loop_.spawn(read_batch(offset, bytes_max),
              [self = shared_from_this(), tail = tail_, offset, done = std::move(done)](FetchedBatch batch) {
                self->end_wait(batch.code == Code::not_leader_or_follower);
                // With another tail, the batch may belong to a removed topic.
                if (!done(batch) && batch.count > 0 && tail == self->tail_)
                  self->unclaimed_.emplace(offset, std::move(batch));
              });
}

Async<FetchedBatch> Partition::read_batch(std::int64_t offset, std::size_t bytes_max) {
  const Fetched page = co_await read_history(*log_, offset, bytes_max);
  co_return co_await loop_.work([&] { return encode_fetched(page, bytes_max); });
}

void Partition::begin_wait() {
  if (waits_++ == 0) stalled_at_ = std::chrono::steady_clock::now() + partition_patience;
}

void Partition::end_wait(bool failed) {
  --waits_;
  failed_ = failed;
  stalled_at_ = std::chrono::steady_clock::now() + partition_patience;
}

bool Partition::is_stalled() const { return failed_ || std::chrono::steady_clock::now() > stalled_at_; }

void Partition::find(std::int64_t time, std::int64_t start, std::function<void(const TimedOffset&)> done) {
  loop_.spawn(times_.find(time, start),
              [self = shared_from_this(), time, done = std::move(done)](const TimedOffset& found) {
                if (time == TimeIndex::earliest && found.code == Code::none) self->first_ = found.offset;
                if (time >= 0 && found.code != Code::unknown_topic_or_partition)
                  self->index_wanted_ = index_sweeps;
                done(found);
              });
}

std::int64_t Partition::first() {
  if (first_holds_ == 0) {
    first_holds_ = first_sweeps;
    find(TimeIndex::earliest, 0, [](const TimedOffset&) {});
  }
  return first_;
}

bool Partition::sweep() {
  if (first_holds_ > 0) --first_holds_;
  std::erase_if(watchers_, [](const auto& watcher) { return watcher.expired(); });
  if (appends_wanted_ > 0) --appends_wanted_;
  if (index_wanted_ > 0) --index_wanted_;
  if (tail_wanted_ > 0 && watchers_.empty()) --tail_wanted_;
  if (tail_) tail_->age();
  if (tail_ && tail_wanted_ == 0) unfollow();
  return !tail_ && followers_.empty() && !publishing_ && appends_wanted_ == 0 && index_wanted_ == 0;
}

}  // namespace boato::gateway::kafka
