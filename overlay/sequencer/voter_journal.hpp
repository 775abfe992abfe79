// SPDX-License-Identifier: Apache-2.0
// Persists a voter's promise and log as a journal of changes. A truncation is one more record, so nothing is
// rewritten. The owner writes the records and reports when they are synced. A voter in memory has none.
//
// A record consists of the promised epoch, the voter's incarnation, and one of these bodies:
//   0, a snapshot with its size, then body 1
//   1, the commit position (varint), `after` (varint), its chain (u64), the entries that follow `after`
//   2, nothing: only the promise is new
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/entry_codec.hpp"
#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/voter_slots.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

// The owner must store the records in their order.
struct OrderRecord {
  std::uint64_t mark = 0;  // Rises with each record.
  bool anew = false;       // This record replaces all earlier ones.
  std::vector<std::byte> bytes;
};

namespace sequencer {

class VoterJournal {
 public:
  VoterJournal(const SequencerConfig& config, OrderLog& log, VoterSlots& slots, EpochState& epoch,
               Committer& committer)
      : config_{config}, log_{log}, slots_{slots}, epoch_{epoch}, committer_{committer} {}

  // Restores the log, the promise and the incarnation of a new voter. Returns false if a record is damaged.
  [[nodiscard]] bool recover(std::span<const std::vector<std::byte>> stored);

  // A record from which a new voter recovers the promise and the incarnation, but no log.
  [[nodiscard]] std::vector<std::byte> promise_record() const;
  // A record from which a voter recovers this state, without a promise.
  [[nodiscard]] static std::vector<std::byte> snapshot_record(const LogState& state, Incarnation incarnation);

  // Appends one record with all changes since the last one, if there are any.
  void write_changes();
  // The same, and a risen commit position counts as a change.
  void write_commit();
  // The start of the log has changed in a way that only a snapshot can describe.
  void require_snapshot() { needs_snapshot_ = true; }
  [[nodiscard]] std::vector<OrderRecord>& records() { return records_; }

  void on_synced(std::uint64_t mark);
  [[nodiscard]] bool is_promise_durable() const {
    return !config_.disk || synced_promise_ == epoch_.promised();
  }
  // The last position up to which the entries have their payload and, on disk, are synced.
  [[nodiscard]] std::uint64_t durable_lsn() const;

 private:
  struct Unsynced {
    std::uint64_t mark = 0;
    OrderEpoch promised;
    std::uint64_t tail =
        0;  // The record covers the log up to here, without entries that were replaced since.
  };

  void put_entries(std::uint64_t after, std::vector<std::byte>& out);

  const SequencerConfig& config_;
  OrderLog& log_;
  VoterSlots& slots_;
  EpochState& epoch_;
  Committer& committer_;

  std::vector<OrderRecord> records_;
  Ring<Unsynced> unsynced_;
  OrderEpoch written_promise_;
  OrderEpoch synced_promise_;
  std::uint64_t written_commit_ = 0;
  std::uint64_t synced_tail_ = 0;
  std::uint64_t last_mark_ = 0;
  std::size_t bytes_since_snapshot_ = 0;
  bool needs_snapshot_ = false;
  bool needs_commit_ = false;
  bool is_new_ = true;  // Nothing was recovered or written, so the first record replaces whatever is stored.
  EntryWriter writer_;
};

}  // namespace sequencer
}  // namespace boato
