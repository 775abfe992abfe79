// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/voter_journal.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"
#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato::sequencer {
namespace {

constexpr std::uint8_t snapshot_body = 0;
constexpr std::uint8_t entries_body = 1;
constexpr std::uint8_t promise_body = 2;

// The longest fixed part of a record has three varints and one byte.
using JournalFields = std::array<std::byte, 31>;

void append_to_record(Bytes bytes, std::vector<std::byte>& out) {
  out.insert(out.end(), bytes.begin(), bytes.end());
}

void put_record_header(const OrderEpoch& promised, Incarnation incarnation, std::vector<std::byte>& out) {
  JournalFields buffer{};
  ByteWriter fields{buffer};
  fields.varint(promised.round);
  fields.be(promised.voter);
  fields.varint(promised.incarnation.raw());
  fields.varint(incarnation.raw());
  out.assign(fields.written().begin(), fields.written().end());
}

void put_snapshot(const LogState& state, std::vector<std::byte>& out) {
  const std::vector<std::byte> snapshot = pack_state(state);
  JournalFields buffer{};
  ByteWriter fields{buffer};
  fields.be(snapshot_body);
  fields.varint(snapshot.size());
  append_to_record(fields.written(), out);
  append_to_record(snapshot, out);
}

void put_entries_header(std::uint64_t commit, std::uint64_t after, std::uint64_t chain,
                        std::vector<std::byte>& out) {
  JournalFields buffer{};
  ByteWriter fields{buffer};
  fields.be(entries_body);
  fields.varint(commit);
  fields.varint(after);
  fields.be(chain);
  append_to_record(fields.written(), out);
}

}  // namespace

bool VoterJournal::recover(std::span<const std::vector<std::byte>> stored) {
  BOATO_CHECK(log_.tail() == 0 && epoch_.promised() == OrderEpoch{});
  OrderEpoch promised;
  Incarnation incarnation = slots_.incarnation();
  std::uint64_t commit = 0;
  EntryReader reader;
  for (const std::vector<std::byte>& record : stored) {
    ByteReader in{record};
    promised.round = in.varint();
    promised.voter = in.be<std::uint8_t>();
    promised.incarnation = Incarnation{in.varint()};
    incarnation = Incarnation{in.varint()};
    auto body = in.be<std::uint8_t>();
    if (body == promise_body && in.done()) continue;
    if (body == snapshot_body) {
      const auto snapshot = read_state(in.bytes(in.varint()));
      if (!snapshot || (snapshot->lsn > 0 && !log_.install(*snapshot))) return false;
      committer_.on_snapshot(*snapshot);
      body = in.be<std::uint8_t>();
    }
    commit = in.varint();
    const std::uint64_t after = in.varint();
    const auto chain = in.be<std::uint64_t>();
    if (!in.ok() || body != entries_body || after > log_.tail() || after < log_.committed()) return false;
    if (!reader.read(in.rest())) return false;
    if (after < log_.tail()) log_.cut(after + 1);
    if (log_.take(after, chain, reader.entries()) != OrderLog::Taken::all) return false;
  }
  if (promised < log_.epoch() || commit > log_.tail()) return false;
  committer_.commit_to(commit);
  epoch_.restore(promised);
  slots_.restore_incarnation(incarnation);

  // The recovered state is already on disk.
  committer_.take_configuration_committed();
  log_.saved();
  written_promise_ = synced_promise_ = promised;
  written_commit_ = commit;
  synced_tail_ = log_.tail();
  is_new_ = false;
  return true;
}

std::vector<std::byte> VoterJournal::promise_record() const {
  std::vector<std::byte> record;
  put_record_header(epoch_.promised(), slots_.incarnation(), record);
  record.push_back(std::byte{promise_body});
  return record;
}

std::vector<std::byte> VoterJournal::snapshot_record(const LogState& state, Incarnation incarnation) {
  std::vector<std::byte> record;
  put_record_header(state.epoch, incarnation, record);
  put_snapshot(state, record);
  put_entries_header(state.lsn, state.lsn, state.chain, record);
  return record;
}

void VoterJournal::write_commit() {
  needs_commit_ = written_commit_ < committer_.consumed_lsn();
  if (needs_commit_) write_changes();
}

void VoterJournal::write_changes() {
  if (!config_.disk) return;
  const bool log_changed = log_.changed() != OrderLog::unchanged;
  const std::uint64_t unchanged_upto = log_changed ? log_.changed() - 1 : log_.tail();
  // A commit that covers a configuration needs a record at once. Without that record, a restarted voter would
  // still need a quorum of the former configuration.
  const bool needs_entries = committer_.take_configuration_committed() || log_changed || needs_commit_;
  if (!needs_entries && !needs_snapshot_ && written_promise_ == epoch_.promised()) return;

  // A snapshot compacts a journal that has grown too long.
  OrderRecord record{
      ++last_mark_, is_new_ || needs_snapshot_ || bytes_since_snapshot_ > config_.journal_bytes, {}};
  put_record_header(epoch_.promised(), slots_.incarnation(), record.bytes);
  if (record.anew) {
    // The runs that the owner has not consumed stay entries, so that it gets them again after a restart.
    put_snapshot(log_.state(committer_.snapshot_lsn()), record.bytes);
    put_entries(committer_.snapshot_lsn(), record.bytes);
  } else if (needs_entries) {
    put_entries(unchanged_upto, record.bytes);
  } else {
    record.bytes.push_back(std::byte{promise_body});
  }
  if (log_changed) {
    // A position whose entry was replaced does not count as synced by an earlier record.
    synced_tail_ = std::min(synced_tail_, unchanged_upto);
    for (std::size_t i = 0; i < unsynced_.size(); ++i)
      unsynced_[i].tail = std::min(unsynced_[i].tail, unchanged_upto);
  }
  is_new_ = needs_snapshot_ = needs_commit_ = false;
  bytes_since_snapshot_ = record.anew ? 0 : bytes_since_snapshot_ + record.bytes.size();
  written_promise_ = epoch_.promised();
  log_.saved();
  unsynced_.push_back({record.mark, written_promise_, log_.tail()});
  records_.push_back(std::move(record));
}

void VoterJournal::on_synced(std::uint64_t mark) {
  for (; !unsynced_.empty() && unsynced_.front().mark <= mark; unsynced_.pop_front()) {
    synced_promise_ = unsynced_.front().promised;
    synced_tail_ = unsynced_.front().tail;
  }
}

std::uint64_t VoterJournal::durable_lsn() const {
  if (!config_.disk || BOATO_MUTANT(mutant::entries_acknowledged_before_sync)) return log_.whole();
  return is_promise_durable() ? std::min({log_.whole(), synced_tail_, log_.changed() - 1}) : 0;
}

void VoterJournal::put_entries(std::uint64_t after, std::vector<std::byte>& out) {
  writer_.clear();
  for (std::uint64_t lsn = after + 1; lsn <= log_.tail(); ++lsn) writer_.add(log_.entry(lsn));
  written_commit_ = log_.committed();
  put_entries_header(written_commit_, after, log_.chain_at(after), out);
  append_to_record(writer_.bytes(), out);
}

}  // namespace boato::sequencer
