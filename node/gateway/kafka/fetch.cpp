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

void Fetch::add(const Result<std::shared_ptr<Partition>, Code>& partition, std::int64_t start) {
  const FetchRequest::Part& part = request_.parts[sources_.size()];
  sources_.push_back({partition ? *partition : nullptr, partition ? Code::none : partition.error(),
                      part.offset, not_negative(part.bytes_max), start});
}

void Fetch::add(FetchedBatch batch, std::int64_t end) {
  add(Code::none, 0);
  sources_.back().end = end;
  take(sources_.back(), std::move(batch));
}

void Fetch::start(Loop& loop) {
  loop_ = &loop;
  const auto weak = weak_from_this();
  watcher_ = std::make_shared<Loop::Task>([weak] {
    if (const auto self = weak.lock()) self->wake();
  });
  urgent_ = urgent_ || request_.wait_ms <= 0;
  if (!urgent_)
    timer_ = loop.after(std::chrono::milliseconds{request_.wait_ms}, [weak] {
      const auto self = weak.lock();
      self->urgent_ = true;
      self->wake();
    });
  for (Source& source : sources_) {
    if (!source.partition) continue;
    source.waiting = true;
    source.partition->watch(watcher_);
    source.partition->follow([weak, &source](Code code) {
      const auto self = weak.lock();
      if (!self) return;
      source.code = code;
      self->on_ready(source);
    });
  }
  advancing_ = false;
  advance();
}

void Fetch::on_ready(Source& source) {
  source.waiting = false;
  wake();
}

void Fetch::wake() {
  woken_ = true;
  if (!advancing_) advance();
}

// Each round gives every source a turn. A source that waits for its partition has another one afterwards.
void Fetch::advance() {
  constexpr auto look_again = std::chrono::milliseconds{100};
  advancing_ = true;
  for (bool again = true; again; again = woken_) {
    if (next_ == 0) woken_ = false;
    for (; next_ < sources_.size(); ++next_) {
      const Source& source = sources_[next_];
      if (!source.waiting) read(next_);
      if (!source.waiting || source.partition->is_stalled()) continue;
      advancing_ = false;
      patience_ = loop_->after(look_again, [weak = weak_from_this()] { weak.lock()->advance(); });
      return;
    }
    next_ = 0;
    const bool awaits_first = bytes_ == 0 && std::ranges::any_of(sources_, &Source::waiting);
    if (!awaits_first && (urgent_ || bytes_ >= not_negative(request_.bytes_min))) return answer();
  }
  advancing_ = false;
}

void Fetch::read(std::size_t index) {
  Source& source = sources_[index];
  if (source.code == Code::none && !source.partition) return;
  if (source.code == Code::none && !source.partition->tail()) source.code = Code::not_leader_or_follower;
  if (source.code != Code::none || source.full || (bytes_ > 0 && room(source) == 0)) {
    urgent_ = true;
    return;
  }
  // The tail may lag behind an acknowledgement. A response is never empty for that reason.
  const auto recent = source.partition->tail()->read(source.offset, room(source));
  const bool lags = recent && recent->events.empty() && source.offset < source.partition->end();
  if (recent && !(lags && urgent_ && bytes_ == 0)) return take(source, encode_fetched(*recent, room(source)));
  source.waiting = true;
  source.partition->read(source.offset, room(source),
                         [weak = weak_from_this(), &source](FetchedBatch& batch) {
                           const auto self = weak.lock();
                           if (!self) return false;
                           batch.more = true;  // one read of the history is enough for a response
                           self->take(source, std::move(batch));
                           self->on_ready(source);
                           return true;
                         });
}

std::size_t Fetch::room(const Source& source) const {
  return std::min(source.bytes_max - std::min(source.bytes_max, source.batches.size()),
                  bytes_max_ - std::min(bytes_max_, bytes_));
}

// The first record of a response may exceed the limits, so that a consumer always advances.
void Fetch::take(Source& source, FetchedBatch batch) {
  const bool fits = bytes_ == 0 || batch.bytes.size() <= room(source);
  if (fits && !batch.bytes.empty()) {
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
  timer_.reset();
  patience_.reset();
  std::vector<FetchedPart> parts;
  for (const Source& source : sources_) {
    std::int64_t end = source.partition && source.partition->tail() ? source.partition->end() : source.end;
    if (source.code == Code::none && end >= 0) end = std::max(end, source.offset);
    const std::int64_t first = source.partition && end >= 0 ? source.partition->first() : -1;
    parts.push_back({source.code, std::max(source.start, first), end,
                     source.code == Code::none ? std::string_view{source.batches} : std::string_view{}});
  }
  call_->answer(fetch_response(call_->header, Code::none, request_, parts));
  on_answered_(records_);
}

}  // namespace boato::gateway::kafka
