// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/foresight.hpp"

#include "overlay/wire/target.hpp"

#include <algorithm>

namespace boato {

Foresight::~Foresight() {
  for (const auto* runs : {&shown_, &waiting_})
    for (const Run& run : *runs) BatchHome::drop(run.batch);
}

void Foresight::come(SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
  // One that may be refused, or whose time may be over before it is decided, waits for its number.
  std::uint32_t begin = index;
  const auto keep = [&](std::uint32_t end) {
    if (end == begin) return;
    BatchHome::add(*batch);
    waiting_.push_back({batch, begin, end - begin, 0});
  };
  for (std::uint32_t i = index; i < index + count; ++i) {
    const bool sure = !batch->mortal && (batch->view(i).flags & wire::event_with_condition) == 0 &&
                      (batch->plain || batch->look_through(i));
    if (sure) continue;
    keep(i);
    begin = i + 1;
  }
  keep(index + count);
}

std::uint32_t Foresight::decide(const SharedBatch& batch, std::uint32_t index, std::uint32_t count,
                                const Wanted& wanted) {
  const Stream stream = stream_of(batch);
  const std::uint64_t last = batch.first + index + count - 1;
  if (const auto known = decided_.find(stream); known != decided_.end())
    known->second = std::max(known->second, last);
  else if (decided_.size() < streams_max)
    decided_.emplace(stream, last);
  std::uint32_t done = 0;
  for (; done < count && !shown_.empty(); ++done) {
    Run& next = shown_.front();
    const std::uint32_t i = index + done;
    if (stream_of(*next.batch) != stream || next.first() != batch.first + i) {
      if (!wanted(i)) continue;
      roll_back();
      break;
    }
    stands_upto_ = batch.number_of(i);
    --shown_events_;
    ++next.index;
    if (--next.count > 0) continue;
    BatchHome::drop(next.batch);
    shown_.pop_front();
  }
  return done;
}

void Foresight::roll_back() {
  tell_stands();
  const Run& first = shown_.front();
  subscription_.tell(Rollback{subscription_.pattern(),
                              {first.batch->publisher, first.batch->incarnation, first.first()},
                              shown_events_});
  shown_events_ = 0;
  for (Run& run : shown_) ++run.tries;
  waiting_.insert(waiting_.begin(), shown_.begin(), shown_.end());
  shown_.clear();
}

void Foresight::tell_stands() {
  if (stands_upto_ == 0) return;
  Status status;
  status.kind = Status::Kind::decided;
  status.topic = subscription_.pattern();
  status.number = std::exchange(stands_upto_, 0);
  status.behind = shown_events_;
  subscription_.tell(std::move(status));
}

void Foresight::show(bool room) {
  tell_stands();
  for (Run run : std::exchange(waiting_, {})) {
    const auto known = decided_.find(stream_of(*run.batch));
    if (known != decided_.end() && run.first() <= known->second) {
      const auto over =
          static_cast<std::uint32_t>(std::min<std::uint64_t>(run.count, known->second + 1 - run.first()));
      run.index += over;
      run.count -= over;
    }
    const bool remembered = known != decided_.end() || decided_.size() < streams_max;
    if (run.count == 0 || !remembered || run.tries >= tries_max) {
      BatchHome::drop(run.batch);
      continue;
    }
    room = room && shown_.size() < runs_max && subscription_.offer(run.batch, run.index, run.count, drops_);
    if (!room) {
      BatchHome::drop(run.batch);
      continue;
    }
    shown_events_ += run.count;
    shown_.push_back(run);
  }
}

}  // namespace boato
