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
  end_deferral();  // A new log of the topic must not overtake the writes of this one.
  ops_.emplace_back(DropLog{log});
  dropped_in_ = numbers_ + 1;
}

void Journal::list_ended(LogSlot log, const TopicId& topic, TopicTag tag, std::vector<EndedEntry> entries) {
  submit({log, 0, ListEnded{log, topic, std::move(entries)}, Asked{tag, {}, {}, 0, 0, 0, log, true}});
}

void Journal::forget_stream(LogSlot log, const TopicId& topic, const StreamKey& stream) {
  submit({log, 0, ForgetStream{log, topic, stream.publisher, stream.incarnation}});
}

void Journal::set_retention(LogSlot log, const TopicId& topic, const Retention& limits) {
  submit({log, 0, KeepTopic{log, topic, limits}});
}

void Journal::save(LogSlot log, LogMeta meta, TopicTag tag, std::uint64_t word) {
  Write write{log, 0, SaveMeta{log, std::move(meta)}};
  if (!failed_) saving_.insert(log);
  if (word > 0) write.purpose = Asked{tag, {}, {}, 0, 0, word};
  submit(std::move(write));
}

void Journal::append(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream,
                     const wire::BatchView& batch, const EventRef& bytes, BatchKind kind,
                     bool keeps_last_values) {
  BOATO_CHECK(has_room(log));
  if (failed_) return;
  AppendBatch op{log, topic, batch.publisher, batch.incarnation, batch.first, batch.count, 0, {}, {}, bytes};
  wire::EventCursor events{batch.events};
  wire::EventView event;
  bool for_ever = false;
  for (std::uint16_t i = 0; events.next(event); ++i) {
    wire::EventExt ext;
    if (keeps_last_values && !event.ext.empty() && wire::decode_ext(event.ext, ext))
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
  BOATO_CHECK(has_room(log));
  if (failed_) return;
  AppendBatch op{log, topic, batch.publisher, batch.incarnation, batch.first, batch.count, 0,
                 {},  {},    bytes,           frees_room};
  wire::EventCursor events{batch.events};
  for (wire::EventView event; events.next(event);) op.time_us = std::max(op.time_us, event.time_us);
  add(tag, stream, std::move(op));
}

void Journal::add(TopicTag tag, StreamTag stream, AppendBatch op) {
  const Asked asked{tag, stream, {op.first, Seq{op.first.raw() + op.count - 1}}, op.bytes.size(), 0,
                    0,   op.log};
  submit({asked.log, asked.bytes, std::move(op), asked});
}

void Journal::submit(Write write) {
  if (failed_) return;
  waiting_bytes_ += write.bytes;
  const std::size_t before = ops_.size();
  shares_.add(std::move(write), [this](Write&& due) { gather(std::move(due)); });
  is_last_held_ = ops_.size() == before;
}

void Journal::gather(Write&& write) {
  const auto index = static_cast<std::uint32_t>(ops_.size());
  if (const auto* asked = std::get_if<Asked>(&write.purpose)) next_.asked.emplace_back(index, *asked);
  if (auto* saved = std::get_if<Saved>(&write.purpose)) next_.saved.emplace_back(index, std::move(*saved));
  if (std::holds_alternative<SaveMeta>(write.op)) next_.metas.push_back(write.log);
  ops_.push_back(std::move(write.op));
}

void Journal::release(const Waiting& done) {
  for (const LogSlot log : done.metas) static_cast<void>(saving_.extract(log));
  for (const auto& [op, asked] : done.asked) {
    waiting_bytes_ -= asked.bytes;
    shares_.on_written(asked.log, asked.bytes, [this](Write&& due) { gather(std::move(due)); });
  }
}

void Journal::end_deferral() {
  deferred_ = 0;
  shares_.release_all([this](Write&& due) { gather(std::move(due)); });
}

bool Journal::has_room(LogSlot log) const {
  constexpr std::size_t few_bytes = std::size_t{64} << 10;
  return has_room() ||
         (waiting_bytes_ < config_.waiting_bytes_max + config_.waiting_bytes_max / 4 &&
          shares_.in_flight(log) < std::min(few_bytes, waiting_bytes_ / 2) && !shares_.holds_back(log));
}

void Journal::keep_order(LogSlot log, TopicTag tag, std::uint64_t mark, bool anew,
                         std::vector<std::byte> record) {
  const Asked asked{tag, {}, {}, record.size(), mark, 0, log};
  submit({log, asked.bytes, KeepOrder{log, anew, std::move(record)}, asked});
}

void Journal::discard_order(LogSlot log) { submit({log, 0, KeepOrder{log, true, {std::byte{0}}}}); }

void Journal::raise_floor(LogSlot log, const TopicId& topic, const StreamKey& stream, Seq floor) {
  submit({log, 0, RaiseFloor{log, topic, stream.publisher, stream.incarnation, floor}});
}

void Journal::save_cursor(LogSlot log, DurableCursor cursor, Saved what) {
  submit({log, 0, SaveCursor{log, std::move(cursor)}, std::move(what)});
}

void Journal::drop_cursor(LogSlot log, std::string name, Saved what) {
  submit({log, 0, DropCursor{log, std::move(name)}, std::move(what)});
}

void Journal::hold_from(HoldFrom hold) {
  const LogSlot log = hold.log;
  submit({log, 0, std::move(hold)});
}

void Journal::set_due(Time now, Duration due) {
  due_ = due.count() > 0 && !failed_ ? now + std::max<Duration>(due, config_.idle_least) : never;
}

void Journal::on_deadline(Time now) {
  if (deferred_until_ <= now) {
    deferred_until_ = never;
    deferred_ = 0;
  }
  if (due_ > now) return;
  due_ = never;
  idle_ = !failed_;
}

std::optional<Persist> Journal::take(Time now) {
  if (!is_urgent()) {
    if (std::exchange(timed_, ops_.size()) < ops_.size())
      deferred_until_ =
          std::min(deferred_until_, now + (riders_ == ops_.size() ? config_.ride_for : config_.defer_for));
    return std::nullopt;
  }
  idle_ = false;
  deferred_ = riders_ = timed_ = 0;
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
  deferred_ = riders_ = timed_ = 0;
  ops_.clear();
  shares_.clear();
  next_ = {};
  waiting_.clear();
  saving_.clear();
  waiting_bytes_ = 0;
}

}  // namespace boato
