// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/journal.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/event_topic.hpp"

#include <algorithm>

namespace boato {

LogSlot Journal::open(const TopicId& topic, const Retention& retain) {
  const LogSlot log{++slots_};
  if (failed_) return log;
  ops_.emplace_back(OpenLog{log, {DomainId{topic.raw}, 1}});  // a topic without order is its own domain
  ops_.emplace_back(KeepTopic{log, topic, retain});
  return log;
}

void Journal::drop(LogSlot log) {
  if (failed_) return;
  ops_.emplace_back(DropLog{log});
  dropped_in_ = numbers_ + 1;
}

void Journal::forget_stream(LogSlot log, const TopicId& topic, const StreamKey& stream) {
  if (!failed_) ops_.emplace_back(ForgetStream{log, topic, stream.publisher, stream.incarnation});
}

void Journal::set_retention(LogSlot log, const TopicId& topic, const Retention& limits) {
  if (!failed_) ops_.emplace_back(KeepTopic{log, topic, limits});
}

void Journal::save(LogSlot log, LogMeta meta, TopicTag tag, std::uint64_t word) {
  if (failed_) return;
  if (word > 0)
    next_.asked.emplace_back(static_cast<std::uint32_t>(ops_.size()), Asked{tag, {}, {}, 0, 0, word});
  ops_.emplace_back(SaveMeta{log, std::move(meta)});
}

void Journal::append(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream,
                     const wire::BatchView& batch, const EventRef& bytes, BatchKind kind) {
  BOATO_CHECK(has_room());
  if (failed_) return;
  AppendBatch op{log, topic, batch.publisher, batch.incarnation, batch.first, batch.count, 0, {}, {}, bytes};
  wire::EventCursor events{batch.events};
  wire::EventView event;
  bool for_ever = false;
  for (std::uint16_t i = 0; events.next(event); ++i) {
    wire::EventExt ext;
    if (!event.ext.empty() && wire::decode_ext(event.ext, ext))
      if (std::string key = wire::value_key(ext); !key.empty()) op.keys.push_back({i, std::move(key)});
    op.time_us = std::max(op.time_us, event.time_us);
    for_ever |= event.expiry_us == 0;
    if (event.expiry_us > event.time_us) {
      const auto left = static_cast<Duration::rep>(
          std::min<std::uint64_t>(event.expiry_us - event.time_us, std::uint64_t{1} << 62));
      op.ttl = std::max(op.ttl, Duration{left});
    }
  }
  if (for_ever) op.ttl = Duration{0};
  op.kind = kind;
  add(tag, stream, std::move(op));
}

void Journal::append_expired(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream,
                             const StreamKey& key, SeqRange events) {
  if (failed_) return;
  add(tag, stream,
      {log,
       topic,
       key.publisher,
       key.incarnation,
       events.first,
       static_cast<std::uint16_t>(events.count()),
       0,
       {},
       {},
       {},
       false,
       BatchKind::expired});
}

void Journal::append_pinned(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream,
                            const wire::BatchView& batch, const EventRef& bytes, bool frees_room) {
  BOATO_CHECK(has_room());
  if (failed_) return;
  AppendBatch op{log, topic, batch.publisher, batch.incarnation, batch.first, batch.count, 0,
                 {},  {},    bytes,           frees_room};
  wire::EventCursor events{batch.events};
  for (wire::EventView event; events.next(event);) op.time_us = std::max(op.time_us, event.time_us);
  add(tag, stream, std::move(op));
}

void Journal::add(TopicTag tag, StreamTag stream, AppendBatch op) {
  const Asked asked{tag, stream, {op.first, Seq{op.first.raw() + op.count - 1}}, op.bytes.size(), 0, 0};
  waiting_bytes_ += asked.bytes;
  next_.asked.emplace_back(static_cast<std::uint32_t>(ops_.size()), asked);
  ops_.emplace_back(std::move(op));
}

void Journal::keep_order(LogSlot log, TopicTag tag, std::uint64_t mark, bool anew,
                         std::vector<std::byte> record) {
  if (failed_) return;
  const Asked asked{tag, {}, {}, record.size(), mark, 0};
  waiting_bytes_ += asked.bytes;
  next_.asked.emplace_back(static_cast<std::uint32_t>(ops_.size()), asked);
  ops_.emplace_back(KeepOrder{log, anew, std::move(record)});
}

void Journal::discard_order(LogSlot log) {
  if (!failed_) ops_.emplace_back(KeepOrder{log, true, {std::byte{0}}});
}

void Journal::raise_floor(LogSlot log, const TopicId& topic, const StreamKey& stream, Seq floor) {
  if (!failed_) ops_.emplace_back(RaiseFloor{log, topic, stream.publisher, stream.incarnation, floor});
}

void Journal::save_cursor(LogSlot log, DurableCursor cursor, Saved what) {
  if (failed_) return;
  next_.saved.emplace_back(static_cast<std::uint32_t>(ops_.size()), std::move(what));
  ops_.emplace_back(SaveCursor{log, std::move(cursor)});
}

void Journal::drop_cursor(LogSlot log, std::string name, Saved what) {
  if (failed_) return;
  next_.saved.emplace_back(static_cast<std::uint32_t>(ops_.size()), std::move(what));
  ops_.emplace_back(DropCursor{log, std::move(name)});
}

void Journal::hold_from(HoldFrom hold) {
  if (!failed_) ops_.emplace_back(std::move(hold));
}

void Journal::set_due(Time now, Duration due) {
  due_ = due.count() > 0 && !failed_ ? now + std::max<Duration>(due, config_.idle_least) : never;
}

void Journal::on_deadline(Time now) {
  if (deferred_until_ <= now) {
    deferred_until_ = never;
    end_deferral();
  }
  if (due_ > now) return;
  due_ = never;
  idle_ = !failed_;
}

std::optional<Persist> Journal::take(Time now) {
  if (!is_urgent()) {
    if (pending()) deferred_until_ = now + config_.defer_for;
    return std::nullopt;
  }
  idle_ = false;
  deferred_ = 0;
  deferred_until_ = never;
  next_.number = PersistNumber{++numbers_};
  next_.since = now;
  Persist asked{next_.number, now, std::exchange(ops_, {})};
  waiting_.push_back(std::exchange(next_, {}));
  return asked;
}

bool Journal::probe(Time now) {
  if (now < proven_until_) return true;
  idle_ = idle_ || (!failed_ && waiting_.empty());
  return false;
}

void Journal::on_answer(Time now, const Persisted& answer) {
  proven_until_ = now + config_.stalled_after;
  is_full_ = answer.is_full;
  set_due(now, answer.due);
}

void Journal::fail() {
  failed_ = true;
  idle_ = false;
  due_ = deferred_until_ = never;
  deferred_ = 0;
  ops_.clear();
  next_ = {};
  waiting_.clear();
  waiting_bytes_ = 0;
}

}  // namespace boato
