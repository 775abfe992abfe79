// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/fetch.hpp"

namespace boato::gateway::kafka {
namespace {

std::size_t not_negative(std::int32_t value) { return static_cast<std::size_t>(std::max(value, 0)); }

}  // namespace

Fetch::Fetch(CallPtr call, const FetchRequest& request, std::size_t bytes_max,
             std::function<void(std::size_t)> on_answered)
    : call_{std::move(call)},
      request_{request},
      bytes_max_{std::min(bytes_max, not_negative(request.bytes_max))},
      on_answered_{std::move(on_answered)} {}

void Fetch::add(const Result<std::shared_ptr<Partition>, Code>& partition) {
  const FetchRequest::Part& part = request_.parts[sources_.size()];
  sources_.push_back({partition ? *partition : nullptr, partition ? Code::none : partition.error(),
                      part.offset, not_negative(part.bytes_max)});
}

void Fetch::start(Loop& loop) {
  const auto weak = weak_from_this();
  watcher_ = std::make_shared<Loop::Task>([weak] {
    if (const auto self = weak.lock()) self->wake();
  });
  urgent_ = request_.wait_ms <= 0;
  if (!urgent_)
    timer_ = loop.after(std::chrono::milliseconds{request_.wait_ms}, [weak] {
      const auto self = weak.lock();
      self->urgent_ = true;
      self->wake();
    });
  for (Source& source : sources_) {
    if (!source.partition) continue;
    ++unfollowed_;
    source.partition->watch(watcher_);
    source.partition->follow([weak, &source](Code code) {
      const auto self = weak.lock();
      if (!self) return;
      source.code = code;
      self->on_followed();
    });
  }
  on_followed();
}

void Fetch::on_followed() {
  if (--unfollowed_ == 0) read_from(0);
}

void Fetch::wake() {
  woken_ = true;
  if (!reading_) read_from(0);
}

void Fetch::read_from(std::size_t index) {
  reading_ = true;
  if (index == 0) woken_ = false;
  for (; index < sources_.size(); ++index) {
    Source& source = sources_[index];
    if (source.code == Code::none && !source.partition->tail()) source.code = Code::not_leader_or_follower;
    const bool skipped = source.code != Code::none || source.full || (bytes_ > 0 && room(source) == 0);
    urgent_ = urgent_ || skipped;
    if (skipped) continue;
    // The tail may lag behind an acknowledgement. A response is never empty for that reason.
    const auto recent = source.partition->tail()->read(source.offset, room(source));
    const bool lags = recent && recent->events.empty() && source.offset < source.partition->end();
    if (recent && !(lags && urgent_ && bytes_ == 0)) {
      take(source, encode_fetched(*recent, room(source)));
      continue;
    }
    return source.partition->read(source.offset, room(source),
                                  [weak = weak_from_this(), index](FetchedBatch batch) {
                                    const auto self = weak.lock();
                                    if (!self) return;
                                    self->take(self->sources_[index], std::move(batch));
                                    self->read_from(index + 1);
                                  });
  }
  reading_ = false;
  if (urgent_ || bytes_ >= not_negative(request_.bytes_min))
    answer();
  else if (woken_)
    read_from(0);
}

std::size_t Fetch::room(const Source& source) const {
  return std::min(source.bytes_max - std::min(source.bytes_max, source.batches.size()),
                  bytes_max_ - std::min(bytes_max_, bytes_));
}

// The first record of a response may exceed the limits, so that a consumer always advances.
void Fetch::take(Source& source, FetchedBatch batch) {
  const bool fits = bytes_ == 0 || batch.bytes.size() <= room(source);
  if (fits && batch.count > 0) {
    source.offset = batch.next;
    bytes_ += batch.bytes.size();
    records_ += batch.count;
    if (source.batches.empty())
      source.batches = std::move(batch.bytes);
    else
      source.batches += batch.bytes;
  }
  source.code = batch.code;
  source.full = batch.more || !fits;
  urgent_ = urgent_ || source.full || source.code != Code::none;
  // What did not fit bounds the response, so that later partitions are not read in vain.
  if (source.full && bytes_ + 4096 > bytes_max_) bytes_ = std::max(bytes_, bytes_max_);
}

void Fetch::answer() {
  reading_ = true;
  timer_.reset();
  Writer out;
  out.throttle(call_->since(1));
  if (call_->since(7)) out.code(Code::none).int32(0);  // no fetch session
  out.by_topic(request_.parts, [&](std::size_t i) {
    const Source& source = sources_[i];
    std::int64_t end = source.partition && source.partition->tail() ? source.partition->end() : -1;
    if (source.code == Code::none) end = std::max(end, source.offset);
    out.code(source.code).int64(end);
    if (call_->since(4)) out.int64(end);  // last stable offset
    if (call_->since(5)) out.int64(-1);   // log start offset
    if (call_->since(4)) out.count(0);    // aborted transactions
    if (call_->since(11)) out.int32(-1);  // preferred replica
    out.blob(source.code == Code::none ? std::string_view{source.batches} : std::string_view{});
  });
  call_->answer(out.take());
  on_answered_(records_);
}

}  // namespace boato::gateway::kafka
