// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/sequences.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t runs_max = 256;
constexpr std::int32_t run_records_max = 1 << 20;

std::int32_t sequence_distance(std::int32_t from, std::int32_t to) { return (to - from) & INT32_MAX; }

bool is_at_or_after(std::int32_t sequence, std::int32_t other) {
  return sequence_distance(other, sequence) < INT32_MAX / 2;
}

}  // namespace

std::int32_t sequence_after(std::int32_t sequence, std::int32_t count) {
  return static_cast<std::int32_t>((std::int64_t{sequence} + count) & INT32_MAX);
}

bool Sequences::reaches(const ProducerStamp& batch) const {
  if (runs_.empty()) return false;
  return batch.epoch != epoch_ || is_at_or_after(batch.sequence, runs_.front().sequence);
}

Sequences::Verdict Sequences::judge(const ProducerStamp& batch) const {
  if (batch.epoch < epoch_) return {Code::invalid_producer_epoch};
  if (batch.epoch > epoch_) return {batch.sequence == 0 ? Code::none : Code::out_of_order_sequence_number};
  if (batch.sequence == next_) return {};
  // Only records that are known to be in the log count as duplicates.
  for (const Run& run : runs_) {
    const std::int32_t skipped = sequence_distance(run.sequence, batch.sequence);
    if (skipped >= run.count) continue;
    const std::int32_t written = std::min(sequence_distance(batch.sequence, next_), batch.count);
    return {Code::none, written, written <= run.count - skipped ? run.offset + skipped : -1};
  }
  return {Code::out_of_order_sequence_number};
}

void Sequences::enter_epoch(const ProducerStamp& records) {
  if (records.epoch <= epoch_) return;
  epoch_ = records.epoch;
  next_ = records.sequence;
  runs_.clear();
}

void Sequences::published(const ProducerStamp& records) {
  enter_epoch(records);
  next_ = sequence_after(records.sequence, records.count);
}

void Sequences::withdraw(const ProducerStamp& records) {
  if (records.epoch == epoch_ && is_at_or_after(next_, records.sequence)) next_ = records.sequence;
}

void Sequences::note(const ProducerStamp& records, std::int64_t offset) {
  enter_epoch(records);
  if (records.epoch < epoch_) return;
  const std::int32_t end = sequence_after(records.sequence, records.count);
  if (!runs_.empty()) {
    const std::int32_t known = sequence_after(runs_.back().sequence, runs_.back().count);
    if (is_at_or_after(known, end)) return;  // a failed leader's late copy
    if (known != records.sequence) runs_.clear();
  }
  if (is_at_or_after(end, next_)) next_ = end;
  if (!runs_.empty() && runs_.back().offset + runs_.back().count == offset &&
      runs_.back().count < run_records_max) {
    runs_.back().count += records.count;
    return;
  }
  if (runs_.size() == runs_max) runs_.erase(runs_.begin());
  runs_.push_back({records.sequence, records.count, offset});
}

}  // namespace boato::gateway::kafka
