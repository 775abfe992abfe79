// SPDX-License-Identifier: Apache-2.0
// How the store takes events: what is new, what is held already, what is in conflict, what is mended.
#include "node/store/batch_rows.hpp"
#include "node/store/log_store.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_set>

namespace boato {
namespace {

constexpr std::size_t key_bytes_max = 1024;

bool fits(const AppendBatch& op) {
  return op.count > 0 && op.first.raw() > 0 && op.first.raw() < number_max.raw() - op.count &&
         op.incarnation.raw() <= number_max.raw() && op.time_us <= number_max.raw() && op.ttl.count() >= 0;
}

bool is_same(const AppendBatch& op, const IndexEntry& entry) {
  return has_digest({op.topic, op.publisher, op.incarnation}, op.first, op.count, op.bytes.bytes(),
                    entry.digest);
}

}  // namespace

std::optional<Refusal> LogStore::apply(const AppendBatch& op) {
  TopicRow* topic = topic_of(op.log, op.topic);
  if (topic == nullptr) return Refusal::no_such;
  if (!fits(op)) return Refusal::too_large;
  const SeqRange range{op.first, Seq{op.first.raw() + op.count - 1}};
  StreamRow* stream = book_.find_stream(topic->id, op.publisher, op.incarnation);
  if (stream != nullptr) {
    if (op.kind != BatchKind::damaged && DamageKeeper::overlaps(*stream, range)) return repair(*stream, op);
    if (range.last <= stream->floor && op.kind == BatchKind::last_value) return keep_last_value(*stream, op);
    if (range.last <= stream->floor) {  // retention has passed it: it does not rise from the dead
      ++counts_.duplicates;
      return std::nullopt;
    }
    if (stream->touches(range)) return held_already(*stream, op);
  }
  if (full_) {
    ++counts_.full;
    return Refusal::disk_full;
  }
  if (stream == nullptr) stream = &book_.add_stream(topic->id, op.publisher, op.incarnation);
  if (!stream->account(range)) return Refusal::too_many_holes;
  // The empty key marks the last value of a topic whose events have all expired.
  if (const auto last = book_.topic(stream->topic).rows == 0 && op.kind != BatchKind::expired
                            ? tables_.find_last_value(stream->topic, "")
                            : std::nullopt)
    drop(book_.topic(stream->topic), last->at);
  const RowId at = ++book_.store.arrivals;
  insert(*stream, op, at);
  note_keys(*stream, op, at);
  ++counts_.appended;
  return std::nullopt;
}

// Returns how many of the first ops it has stored.
std::size_t LogStore::append_packed(std::span<const PersistOp> ops) {
  const auto* first = full_ ? nullptr : std::get_if<AppendBatch>(&ops.front());
  const TopicRow* topic = first ? topic_of(first->log, first->topic) : nullptr;
  StreamRow* stream = topic ? book_.find_stream(topic->id, first->publisher, first->incarnation) : nullptr;
  const std::size_t packed = stream ? packer_.append_run(*stream, ops) : 0;
  if (packed == 0) return 0;
  counts_.appended += packed;
  schedule_.set(topic->id, 0);
  indexer_.on_change(*topic, packed);
  return packed;
}

std::optional<Refusal> LogStore::held_already(StreamRow& stream, const AppendBatch& op) {
  const auto entry = tables_.find_entry(stream.id, {op.first, Seq{op.first.raw() + op.count - 1}});
  if (entry ? is_same(op, *entry) : packer_.has_batch(stream, op)) {
    ++counts_.duplicates;
    return std::nullopt;
  }
  ++counts_.conflicts;
  return Refusal::conflict;
}

std::optional<Refusal> LogStore::repair(StreamRow& stream, const AppendBatch& op) {
  const DamageKeeper::Repair done =
      full_ ? DamageKeeper::Repair{Refusal::disk_full} : damage_.repair(stream, op);
  ++(!done.refusal ? counts_.repaired : full_ ? counts_.full : counts_.conflicts);
  if (done.new_row != 0) note_keys(stream, op, done.new_row);
  next_expiry_ = 0;
  return done.refusal;
}

std::optional<Refusal> LogStore::keep_last_value(StreamRow& stream, const AppendBatch& op) {
  if (full_) return Refusal::disk_full;
  if (tables_.find_entry(stream.id, {op.first, Seq{op.first.raw() + op.count - 1}})) return std::nullopt;
  const RowId at = ++book_.store.arrivals;
  insert(stream, op, at);
  note_keys(stream, op, at);
  if (const EventKey newest{static_cast<std::uint16_t>(op.count - 1), ""};
      book_.topic(stream.topic).rows == 0 && op.keys.empty())
    note_key(stream, op, newest, at);
  unpin(at);
  return std::nullopt;
}

void LogStore::insert(StreamRow& stream, const AppendBatch& op, RowId at) {
  const EventRow row = make_row(book_, stream, op, at);
  if (row.size < Segments::payload_bytes_least)
    tables_.insert(row, op.bytes.bytes());
  else
    tables_.insert(row, WalPosition::at(segments_.store(at, op.bytes.bytes())));
  if (row.size < Segments::payload_bytes_least) packer_.on_small_row(book_.topic(stream.topic));
  if (row.expires > 0) next_expiry_ = std::min(next_expiry_, row.expires);
  schedule_.set(stream.topic, 0);
  count_row(book_, stream, row);
  indexer_.on_change(book_.topic(stream.topic), row.count);
  if (op.kind == BatchKind::damaged) damage_.add_fault(stream, {row.range(), at});
}

// The last value of a key: of one publisher, the one it published last; of several, the latest by their
// clocks. So replicas agree whatever order they took them in, as long as clocks of one publisher rise.
bool LogStore::newer(const StreamRow& stream, const AppendBatch& op, const EventKey& key,
                     const LastValueRow& than) {
  const auto old = tables_.find(than.at);
  if (!old || !old->good) return true;
  const StreamRow* other = book_.find_stream(old->row.stream);
  if (other == nullptr) return true;
  if (other->publisher == stream.publisher) {
    return std::pair{op.incarnation, op.first.raw() + key.index} >=
           std::pair{other->incarnation, old->row.first.raw() + than.index};
  }
  return std::pair{op.time_us, stream.publisher} >= std::pair{old->row.time, other->publisher};
}

// Only the last event of a batch with a key can be that key's last value.
void LogStore::note_keys(const StreamRow& stream, const AppendBatch& op, RowId at) {
  std::unordered_set<std::string_view> seen;
  for (const EventKey& key : std::views::reverse(op.keys)) {
    if (key.index >= op.count || key.key.empty() || key.key.size() > key_bytes_max) continue;
    if (seen.insert(key.key).second) note_key(stream, op, key, at);
  }
}

void LogStore::note_key(const StreamRow& stream, const AppendBatch& op, const EventKey& key, RowId at) {
  const auto last = tables_.find_last_value(stream.topic, key.key);
  if (last && !newer(stream, op, key, *last)) return;
  tables_.save(LastValueRow{stream.topic, key.key, at, key.index});
  if (last && last->at != at) unpin(last->at);
}

std::optional<Refusal> LogStore::apply(const RaiseFloor& op) {
  TopicRow* topic = topic_of(op.log, op.topic);
  if (topic == nullptr) return Refusal::no_such;
  if (op.floor > number_max || op.incarnation.raw() > number_max.raw()) return Refusal::too_large;
  StreamRow* stream = book_.find_stream(topic->id, op.publisher, op.incarnation);
  if (stream == nullptr) stream = &book_.add_stream(topic->id, op.publisher, op.incarnation);
  raise_floor(*stream, op.floor);
  // A lower floor, such as 0, asks for the stream's real floor.
  if (op.floor < stream->floor) risen_[stream->id] = stream->floor;
  return std::nullopt;
}

}  // namespace boato
