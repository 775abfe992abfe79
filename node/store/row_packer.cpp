// SPDX-License-Identifier: Apache-2.0
#include "node/store/row_packer.hpp"

#include "node/store/batch_rows.hpp"
#include "node/store/packed_row.hpp"
#include "node/store/segments.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <string>

namespace boato {

namespace {

// Repair reads the newest rows singly.
constexpr std::size_t unpacked_newest_rows = 256;
constexpr std::size_t pack_after_rows = 1024, pack_step_rows = 2048, packed_rows_least = 4;
constexpr std::size_t appended_run_least = 32;

bool is_plain_batch(const AppendBatch& op) {
  if (op.kind != BatchKind::events || op.ttl.count() != 0 || !op.keys.empty() ||
      op.time_us > number_max.raw() || op.first.raw() >= number_max.raw() - op.count ||
      op.bytes.size() >= Segments::payload_bytes_least)
    return false;
  const auto batch = wire::parse_batch(op.bytes.bytes());
  return batch && batch->first == op.first && batch->count == op.count;
}

// Retention removes whole rows, so a packed row is small against each of its limits.
bool continues_pack(const std::vector<EventRow>& run, std::size_t size, const EventRow& row,
                    const Retention& limits) {
  const auto share = [](std::uint64_t limit, std::uint64_t most) {
    return limit == 0 ? most : std::min(limit / 64, most);
  };
  constexpr std::uint64_t hour_us = 3'600'000'000;
  return row.stream == run.back().stream && row.first == next(run.back().last()) &&
         row.stored >= run.back().stored &&
         SeqRange{run.front().first, row.last()}.count() <= share(limits.events, wire::batch_events_max) &&
         size + row.size <= share(limits.bytes, packed_bytes_max) &&
         row.stored - run.front().stored <= share(static_cast<std::uint64_t>(limits.age.count()), hour_us);
}

}  // namespace

void RowPacker::on_small_row(const TopicRow& topic) {
  if (topic.retain.packs && ++topics_[topic.id].new_rows % pack_after_rows == 0) due_.insert(topic.id);
}

void RowPacker::forget(RowId topic) {
  topics_.erase(topic);
  due_.erase(topic);
}

std::uint64_t RowPacker::step() {
  has_stepped_ = true;
  TopicRow* topic = book_.find_topic(due_.extract(due_.begin()).value());
  if (!topic || !topic->retain.packs) return 0;
  std::uint64_t size = 0;
  for (const Run& run : find_runs(*topic, topics_[topic->id].from)) {
    if (run.rows.size() < packed_rows_least) continue;
    pack(*topic, run);
    size += run.bytes.size();
  }
  return size;
}

// The packed row gets a new digest, so each row must match its own.
bool RowPacker::is_packable(const EventRow& row, const Statement& columns) {
  const StreamRow* stream = book_.find_stream(row.stream);
  if (!stream || row.state != RowState::held || row.expires > 0 ||
      row.size >= Segments::payload_bytes_least || row.last() > stream->held || !stream->faults.empty())
    return false;
  const Bytes stored = columns.blob(13);
  const auto batch = wire::parse_batch(stored);
  return batch && batch->first == row.first && batch->count == row.count &&
         has_digest(book_.name_of(*stream), row.first, row.count, stored, row.digest) &&
         !tables_.is_last_value(row.at);
}

std::vector<RowPacker::Run> RowPacker::find_runs(const TopicRow& topic, RowId& from) {
  const std::string held = " FROM events INDEXED BY by_topic WHERE topic = ?1 AND state = 0";
  Statement last{db_, ("SELECT at" + held + " ORDER BY at DESC LIMIT 1 OFFSET ?2").c_str()};
  if (!last.first(topic.id, unpacked_newest_rows)) return {};
  Statement rows{db_, ("SELECT " + std::string{event_columns} + ", iif(size < ?4, bytes, NULL)" + held +
                       " AND at BETWEEN ?2 AND ?3 ORDER BY at")
                          .c_str()};

  std::vector<Run> runs;
  bool is_open = false;  // The last run may grow.
  std::size_t examined = 0;
  for (bool found = rows.first(topic.id, from, last.u64(0), Segments::payload_bytes_least); found;
       found = rows.next()) {
    if (++examined > pack_step_rows) {
      due_.insert(topic.id);
      break;
    }
    EventRow row;
    const bool was_open =
        std::exchange(is_open, take(rows, row) && row.topic == topic.id && is_packable(row, rows));
    from = rows.u64(0) + 1;
    if (!is_open) continue;
    if (!was_open || !continues_pack(runs.back().rows, runs.back().bytes.size(), row, topic.retain))
      runs.emplace_back();
    const Bytes stored = rows.blob(13);
    runs.back().rows.push_back(row);
    runs.back().bytes.insert(runs.back().bytes.end(), stored.begin(), stored.end());
  }
  if (is_open) {
    from = runs.back().rows.front().at;
    runs.pop_back();
  }
  return runs;
}

void RowPacker::pack(TopicRow& topic, const Run& run) {
  EventRow packed = run.rows.back();
  StreamRow& stream = *book_.find_stream(packed.stream);
  packed.count = static_cast<std::uint16_t>(SeqRange{run.rows.front().first, packed.last()}.count());
  packed.first = run.rows.front().first;
  packed.size = run.bytes.size();
  packed.digest = event_digest(book_.name_of(stream), packed.first, packed.count, run.bytes);
  for (const EventRow& row : run.rows) {
    packed.time = std::max(packed.time, row.time);
    stream.remove(row);
    topic.remove(row);
    tables_.drop_event(row.at);
  }
  tables_.insert(packed, compress_row(run.bytes));
  count_row(book_, stream, packed);
}

std::size_t RowPacker::append_run(StreamRow& stream, std::span<const PersistOp> ops) {
  const Retention& limits = book_.topic(stream.topic).retain;
  if (ops.size() < appended_run_least || !limits.packs || !stream.faults.empty() ||
      book_.topic(stream.topic).rows == 0 || !has_stepped_)
    return 0;
  AppendBatch joined = std::get<AppendBatch>(ops.front());
  Run run;
  for (const PersistOp& any : ops) {
    const auto* op = std::get_if<AppendBatch>(&any);
    if (!op || op->log != joined.log ||
        StreamName{op->topic, op->publisher, op->incarnation} != book_.name_of(stream) ||
        !is_plain_batch(*op))
      break;
    const EventRow row{.first = op->first, .count = op->count, .size = op->bytes.size(), .digest = {}};
    if (stream.touches(row.range()) ||
        (run.rows.empty() ? row.first != next(stream.held)
                          : !continues_pack(run.rows, run.bytes.size(), row, limits)))
      break;
    run.rows.push_back(row);
    run.bytes.insert(run.bytes.end(), op->bytes.bytes().begin(), op->bytes.bytes().end());
    joined.time_us = std::max(joined.time_us, op->time_us);
  }
  if (run.rows.size() < appended_run_least) return 0;
  joined.count = static_cast<std::uint16_t>(SeqRange{joined.first, run.rows.back().last()}.count());
  // A repair needs a place for each batch.
  EventRow packed = make_row(book_, stream, joined, book_.store.arrivals += run.rows.size());
  packed.size = run.bytes.size();
  packed.digest = event_digest(book_.name_of(stream), packed.first, packed.count, run.bytes);
  static_cast<void>(stream.account(packed.range()));  // It follows `held`, so it adds no hole.
  tables_.insert(packed, compress_row(run.bytes));
  count_row(book_, stream, packed);
  return run.rows.size();
}

bool RowPacker::has_batch(const StreamRow& stream, const AppendBatch& op) {
  RowId at = 0;
  tables_.each_entry(stream.id,
                     Seq{op.first.raw() - std::min<std::uint64_t>(op.first.raw(), wire::batch_events_max)},
                     op.first, [&](const IndexEntry& entry) { at = entry.at; });
  const auto found = tables_.find(at);
  const auto stored = found && found->good ? tables_.bytes(found->row, payloads_) : std::nullopt;
  payloads_.close();
  return stored && std::ranges::any_of(batches_of(found->row, *stored), [&](const RowBatch& batch) {
           return batch.first == op.first && batch.count == op.count &&
                  text(batch.bytes) == text(op.bytes.bytes());
         });
}

}  // namespace boato
