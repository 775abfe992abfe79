// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/outbox/outbox_log.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/outbox/moved_batch.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/wire/condition.hpp"
#include "overlay/wire/dropped_event.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace boato {
namespace {

constexpr std::uint64_t outbox_chunk_bytes = std::uint64_t{8} << 10;
constexpr Duration outbox_store_retry = std::chrono::seconds{1};

}  // namespace

OutboxLog::OutboxLog(Journal& journal, const Self& self, const TopicId& topic, std::string name)
    : journal_{journal},
      self_{self},
      topic_{topic},
      store_id_{self.crypto->hash(personal("boato/1 outbox"), std::array{boato::view(topic)}).raw},
      name_{std::move(name)},
      slot_{journal.open(store_id_, {.pinned = true})} {}

bool OutboxLog::is_one(const StoredTopic& stored) { return is_outbox_record(stored.genesis); }

std::optional<OutboxLog> OutboxLog::recover(Journal& journal, const Self& self, const StoredTopic& stored) {
  if (!is_one(stored)) return std::nullopt;
  OutboxRecord record = decode_outbox_record(stored.genesis);
  OutboxLog log{journal, self, record.topic, record.name};
  log.destination_ = record.destination;
  log.home_ = record.home;
  std::vector<StoredStream> streams = stored.streams;
  std::ranges::sort(streams, {}, [](const StoredStream& stream) { return stream.key.incarnation; });
  // Events above a hole have had no receipt.
  for (const StoredStream& stream : streams) {
    const auto& [acknowledged, move] = record.streams[stream.key.incarnation];
    const Seq last = std::max(stream.floor, stream.upto);
    const Seq released = std::max(acknowledged.value_or(stream.floor), move ? move->base : Seq{});
    log.streams_.push_back({stream.key.incarnation, released, stream.floor, stream.floor, last, last,
                            released, stream.key.publisher, move});
    if (released < last) continue;
    if (log.delivered_)
      journal.forget_stream(log.slot_, log.store_id_,
                            {log.delivered_->publisher, log.delivered_->incarnation});
    log.delivered_ = std::move(log.streams_.back());
    log.streams_.pop_back();
  }
  return log;
}

void OutboxLog::save_record() {
  OutboxRecord record{topic_, name_, destination_, home_};
  if (delivered_ && delivered_->move) record.streams[delivered_->incarnation].move = delivered_->move;
  for (const Backlog& stream : streams_) {
    if (stream.may_follow_hole && !stream.move)
      record.streams[stream.incarnation] = {Seq{}, std::nullopt};
    else if (const bool has_dropped = stream.floor > stream.released; has_dropped || stream.move)
      record.streams[stream.incarnation] = {has_dropped ? std::optional{stream.released} : std::nullopt,
                                            stream.move};
  }
  LogMeta meta;
  meta.config = encode_outbox_record(record);
  journal_.save(slot_, std::move(meta), {}, 0);
}

// --- Moving.

wire::Cause OutboxLog::last_event_of(const Backlog& stream) const {
  return {wire::stream_tag(*self_.crypto, destination_, self_.id, stream.sent_as()),
          Seq{stream.last.raw() - stream.base().raw()}};
}

std::optional<wire::Cause> OutboxLog::predecessor() const {
  if (current() || (streams_.empty() && !delivered_)) return std::nullopt;
  return last_event_of(streams_.empty() ? *delivered_ : streams_.back());
}

bool OutboxLog::set_home(const TopicId& destination, const Digest& genesis, bool is_fifo) {
  if (std::exchange(genesis_, genesis) == genesis) return false;
  const Digest home =
      self_.crypto->hash(personal("boato/1 home"), std::array{boato::view(genesis), boato::view(self_.id)});
  // Release 0.4.0 has not stored the home.
  const auto is_foreign = [&](const Backlog& stream) { return stream.publisher != self_.id; };
  const bool moves = home_ == Digest{}
                         ? destination != destination_ || std::ranges::any_of(streams_, is_foreign)
                         : home_ != home;
  if (std::exchange(home_, home) == home) return false;
  destination_ = destination;
  wire::Cause before{};
  for (Backlog& stream : streams_) {
    if (!moves || (&stream == current() && destination == topic_)) continue;
    // Numbers that begin again need another incarnation, which also depends on where they begin.
    constexpr std::uint64_t aliases = 4096;
    const bool keeps_ids = stream.released == Seq{} && stream.incarnation != self_.incarnation;
    const std::uint64_t step = keeps_ids ? 0 : 1 + mix(stream.released.raw()) % aliases;
    const std::uint64_t own = stream.incarnation.raw();
    stream.move = {Incarnation{own > step ? own - step : own + step}, stream.released,
                   is_fifo ? before : wire::Cause{}};
    stream.sent = stream.released;
    before = last_event_of(stream);
  }
  if (moves) loaded_.clear();
  if (empty() && !current()) streams_.clear();
  save_record();
  return moves;
}

void OutboxLog::resume_current(Seq sent) {
  if (current()) streams_.back().sent = std::clamp(sent, streams_.back().released, streams_.back().last);
}

// --- State.

OutboxLog::Backlog* OutboxLog::front() { return empty() ? nullptr : &streams_.front(); }

bool OutboxLog::empty() const {
  return streams_.empty() || streams_.front().released >= streams_.front().last;
}

const OutboxLog::Backlog* OutboxLog::current() const {
  return !streams_.empty() && streams_.back().incarnation == self_.incarnation && !streams_.back().move
             ? &streams_.back()
             : nullptr;
}

bool OutboxLog::has_unsent() const {
  return !empty() && (&streams_.front() != current() || current()->sent < current()->last);
}

OutboxView OutboxLog::view() const {
  OutboxView result{tag_of(topic_), name_, 0, bytes_, 0, dropped_};
  for (const Backlog& stream : streams_) {
    result.events += stream.last.raw() - std::max(stream.released, stream.floor).raw();
    if (result.oldest_us == 0 && !stream.chunks.empty()) result.oldest_us = stream.chunks.front().time_us;
  }
  return result;
}

std::uint64_t OutboxLog::bytes_in_flight() {
  const Backlog& stream = *front();
  const Seq expired = std::max(stream.released, std::min(stream.sent, stream.floor));
  std::uint64_t sum = (expired.raw() - stream.released.raw()) * wire::event_header_bytes;
  for (auto chunk = stream.chunks.begin(); chunk != stream.chunks.end() && chunk->last <= stream.sent;
       ++chunk)
    sum += chunk->bytes;
  return sum;
}

// --- Writing.

void OutboxLog::index(Backlog& stream, const wire::BatchView& batch, std::size_t size) {
  if (stream.chunks.empty() || stream.chunks.back().bytes >= outbox_chunk_bytes) {
    wire::EventView first;
    static_cast<void>(wire::EventCursor{batch.events}.next(first));
    stream.chunks.push_back({{}, 0, first.time_us});
  }
  stream.indexed = stream.chunks.back().last = batch.last();
  stream.chunks.back().bytes += size;
  bytes_ += size;
}

void OutboxLog::append(const EventRef& bytes) {
  const wire::BatchView batch = wire::view_of(bytes.bytes());
  const Seq before = seq_before(batch.first);
  // The stream has had other events if its topic was in memory for a while.
  if (current() && empty() && current()->last != before) streams_.clear();
  if (!current()) {
    streams_.push_back({self_.incarnation, before, {}, before, before, before, before, self_.id});
    streams_.back().may_follow_hole = before > Seq{};
    save_record();
    if (before > Seq{}) raise_floor(streams_.back(), before);
  }
  streams_.back().last = batch.last();
  index(streams_.back(), batch, bytes.size());
  unsynced_.push_back({bytes, {batch.first, batch.last()}});
  unsynced_bytes_ += bytes.size();
  ++unsubmitted_;
}

void OutboxLog::run(Time now, Effects& fx) {
  if (now < retry_at_) return;
  for (auto at = unsynced_.begin(); unsubmitted_ > 0 && journal_.has_room(slot_); ++at) {
    if (at->state != Unsynced::State::waiting) continue;
    at->state = Unsynced::State::writing;
    --unsubmitted_;
    // No stream has the tag 0, so it marks the answers for an outbox.
    journal_.append_pinned(slot_, store_id_, tag_of(topic_), StreamTag{}, wire::view_of(at->bytes.bytes()),
                           at->bytes, false);
  }
  if (is_reading_) return;
  const auto unread =
      std::ranges::find_if(streams_, [](const Backlog& stream) { return stream.indexed < stream.last; });
  is_reading_ = unread != streams_.end() ||
                (std::exchange(wants_batches_, false) && front() && front()->sent < front()->synced);
  if (is_reading_)
    fx.read(unread != streams_.end() ? read_of(*unread, unread->indexed) : read_of(*front(), front()->sent));
}

void OutboxLog::on_written(Time now, SeqRange events, bool is_refused) {
  const auto at = std::ranges::find(unsynced_, events, &Unsynced::events);
  if (at == unsynced_.end() || at->state != Unsynced::State::writing) return;
  at->state = is_refused ? Unsynced::State::waiting : Unsynced::State::written;
  unsubmitted_ += is_refused ? 1 : 0;
  if (is_refused) retry_at_ = now + outbox_store_retry;
  pop_synced();
}

void OutboxLog::pop_synced() {
  for (; !unsynced_.empty(); unsynced_.pop_front()) {
    const Unsynced& first = unsynced_.front();
    if (first.state != Unsynced::State::written && first.events.last > streams_.back().floor) return;
    streams_.back().synced = first.events.last;
    unsynced_bytes_ -= first.bytes.size();
    unsubmitted_ -= first.state == Unsynced::State::waiting ? 1 : 0;
  }
}

void OutboxLog::on_store_replaced() {
  slot_ = journal_.open(store_id_, {.pinned = true});
  is_reading_ = false;
  for (Backlog& stream : streams_) {
    dropped_ += stream.synced.raw() - std::min(stream.synced, std::max(stream.floor, stream.released)).raw();
    if (stream.synced > Seq{}) raise_floor(stream, stream.synced);
  }
  save_record();
  for (Unsynced& batch : unsynced_) batch.state = Unsynced::State::waiting;
  unsubmitted_ = unsynced_.size();
}

// --- Reading.

ReadWish OutboxLog::read_of(const Backlog& stream, Seq after) const {
  return {
      {}, tag_of(topic_), store_id_, reader, {{stream.publisher, stream.incarnation, after, stream.synced}}};
}

std::optional<ReadWish> OutboxLog::read_after(Incarnation incarnation, Seq seq) const {
  for (const Backlog& stream : streams_) {
    const Seq after =
        std::max({stream.floor, stream.released, stream.incarnation == incarnation ? seq : Seq{}});
    if (stream.incarnation < incarnation || after >= stream.synced) continue;
    ReadWish wish = read_of(stream, after);
    wish.reader = export_reader;
    return wish;
  }
  return std::nullopt;
}

// A kill can leave the beginning of a group. It has had no receipt, and would never get its numbers.
void OutboxLog::on_scanned(Backlog& stream, const ReadAnswer& answer) {
  const Seq before = stream.indexed;
  for (const EventRef& bytes : answer.batches) {
    const wire::BatchView batch = wire::view_of(bytes.bytes());
    wire::each_condition(batch, [&](const wire::Condition& condition) {
      if (condition.seq.raw() + condition.group.count > stream.last.raw() + 1)
        stream.last = std::min(stream.last, seq_before(condition.seq));
    });
    if (batch.first == Seq{1}) stream.lacks_predecessor = !wire::predecessor_of(bytes.bytes());
    if (batch.first > stream.indexed && batch.last() <= stream.last) index(stream, batch, bytes.size());
  }
  if (!answer.more)
    stream.indexed = stream.last;
  else if (stream.indexed == before && !answer.damaged.empty())
    stream.indexed = answer.damaged.back().upto;
  std::erase_if(streams_, [&](const Backlog& each) {
    return each.released >= each.last && each.incarnation != self_.incarnation;
  });
}

void OutboxLog::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer, SlabPool& slabs) {
  is_reading_ = false;
  if (answer.failed) retry_at_ = now + outbox_store_retry;
  const StreamSpan& span = wish.ranges.front();
  const auto stream = std::ranges::find(streams_, span.incarnation, &Backlog::incarnation);
  if (answer.failed || stream == streams_.end() || span.from < stream->floor) return;
  if (stream->indexed < stream->last) return on_scanned(*stream, answer);
  if (&*stream != front() || span.from != stream->sent || !loaded_.empty()) return;
  Seq upto = span.from;
  for (const EventRef& bytes : answer.batches) {
    if (wire::first_of(bytes.bytes()) > next(upto)) break;
    upto = wire::view_of(loaded_.emplace_back(bytes).bytes()).last();
  }
  if (!loaded_.empty()) return;
  // The store has lost these events.
  upto = !answer.batches.empty()  ? seq_before(wire::first_of(answer.batches.front().bytes()))
         : answer.damaged.empty() ? span.upto
                                  : std::clamp(answer.damaged.front().upto, next(span.from), span.upto);
  dropped_ +=
      wire::view_of(loaded_.emplace_back(sign_expired(*stream, {next(span.from), upto}, slabs)).bytes())
          .count;
}

// --- Sending.

EventRef OutboxLog::sign_expired(const Backlog& stream, SeqRange events, SlabPool& slabs) const {
  const wire::EventView event = wire::dropped_event();
  const std::size_t count =
      static_cast<std::size_t>(std::min<std::uint64_t>(events.count(), wire::batch_events_max));
  wire::BatchBuilder batch{
      slabs.take(wire::batch_header_bytes + count * wire::BatchBuilder::event_bytes(event))};
  while (batch.count() < count) BOATO_CHECK(batch.add(event));
  return batch.finish({self_.crypto, self_.secret, &self_.network, &topic_, stream.publisher,
                       stream.incarnation, events.first, true});
}

EventRef OutboxLog::take_next(SlabPool& slabs) {
  Backlog* stream = front();
  if (!stream || stream->sent >= stream->last || stream->indexed < stream->last) return {};
  // After a crash, the stream must not get other IDs than those that the replicas have seen.
  if (stream->move && journal_.is_saving(slot_)) return {};
  EventRef batch;
  if (stream->sent < stream->floor) {
    loaded_.clear();
    batch = sign_expired(*stream, {next(stream->sent), stream->floor}, slabs);
  } else if (!loaded_.empty()) {
    batch = std::move(loaded_.front());
    loaded_.pop_front();
  } else if (stream->sent >= stream->synced) {
    batch = std::ranges::upper_bound(unsynced_, stream->sent, {}, [](const Unsynced& each) {
              return each.events.last;
            })->bytes;
  }
  wants_batches_ = !batch;
  if (!batch) return {};
  stream->sent = wire::view_of(batch.bytes()).last();
  return stream->move ? sign_moved(self_, destination_, *stream->move, batch, slabs) : batch;
}

void OutboxLog::rewind(Seq upto) {
  front()->sent = std::clamp(upto, front()->released, front()->last);
  loaded_.clear();
}

// --- Deleting.

void OutboxLog::raise_floor(Backlog& stream, Seq floor) {
  stream.floor = floor;
  stream.indexed = std::max(stream.indexed, floor);
  for (; !stream.chunks.empty() && stream.chunks.front().last <= floor; stream.chunks.pop_front())
    bytes_ -= stream.chunks.front().bytes;
  journal_.raise_floor(slot_, store_id_, {stream.publisher, stream.incarnation}, floor);
  pop_synced();
}

void OutboxLog::release(Seq upto) {
  Backlog& stream = *front();
  upto = std::min(upto, stream.last);
  if (upto <= stream.released) return;
  if (stream.sent < upto) rewind(upto);
  const bool had_dropped = stream.floor > std::exchange(stream.released, upto);
  Seq floor = upto == stream.last ? std::max(upto, stream.synced) : stream.floor;
  for (auto chunk = stream.chunks.begin(); chunk != stream.chunks.end() && chunk->last <= upto; ++chunk)
    floor = std::max(floor, chunk->last);
  if (std::exchange(stream.may_follow_hole, false) || had_dropped) save_record();
  if (floor > stream.floor) {
    raise_floor(stream, floor);
    journal_.defer_last();
  }
  if (upto == stream.last && &stream != current()) pop_stream();
}

void OutboxLog::pop_stream() {
  if (delivered_) journal_.forget_stream(slot_, store_id_, {delivered_->publisher, delivered_->incarnation});
  delivered_ = std::move(streams_.front());
  streams_.pop_front();
  loaded_.clear();
}

void OutboxLog::drop_earlier() {
  while (front() && front() != current()) {
    const Backlog& stream = *front();
    dropped_ += stream.last.raw() - std::max(stream.floor, stream.released).raw();
    const StreamKey key{stream.publisher, stream.incarnation};
    release(stream.last);
    journal_.forget_stream(slot_, store_id_, key);
    delivered_.reset();
  }
  journal_.end_deferral();
}

bool OutboxLog::drop_oldest() {
  const auto stream =
      std::ranges::find_if(streams_, [](const Backlog& each) { return !each.chunks.empty(); });
  if (stream == streams_.end()) return false;
  const Seq last = stream->chunks.front().last;
  dropped_ += last.raw() - std::max(stream->floor, stream->released).raw();
  // The record goes first. A floor without it would mean that a quorum holds the events.
  if (std::exchange(stream->floor, last) <= stream->released) save_record();
  raise_floor(*stream, last);
  return true;
}

}  // namespace boato
