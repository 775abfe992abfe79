// SPDX-License-Identifier: Apache-2.0
// A voter on disk: the log as a journal of what changed, so that a cut is one more record and nothing is
// rewritten. A record is the epoch promised last, the life of the voter, and a byte: 2 if nothing else is
// new; 1, then the last decided entry varint, `after` varint, `chain` u64 and entries; or 0, then the state
// at what is decided, behind which the same follows.
#include "overlay/base/bytes.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::size_t head_bytes = 1 + 10 + 10 + 8;

void put_head(const OrderEpoch& promised, Incarnation life, std::vector<std::byte>& out) {
  std::array<std::byte, 31> head{};
  ByteWriter h{head};
  h.varint(promised.round);
  h.be(promised.voter);
  h.varint(promised.incarnation.raw());
  h.varint(life.raw());
  out.assign(h.written().begin(), h.written().end());
}

void put_entries(const OrderLog& log, std::uint64_t after, EntryWriter& writer, std::vector<std::byte>& out) {
  writer.clear();
  for (std::uint64_t lsn = after; lsn < log.tail();) writer.add(log.entry(++lsn));
  std::array<std::byte, head_bytes> head{};
  ByteWriter h{head};
  h.be(std::uint8_t{1});
  h.varint(log.committed());
  h.varint(after);
  h.be(log.chain_at(after));
  out.insert(out.end(), h.written().begin(), h.written().end());
  out.insert(out.end(), writer.bytes().begin(), writer.bytes().end());
}

}  // namespace

// What is new since the last time, as one record. When the journal has grown well beyond the log, the state
// and what follows it stand for all of it.
void OrderVoter::keep() {
  if (!config_.disk) return;
  const bool changed = log_.changed() != OrderLog::unchanged;
  if (!changed && !state_changed_ && !seats_decided_ && asked_promise_ == promised_) return;
  OrderRecord record{
      ++marks_, std::exchange(fresh_, false) || state_changed_ || kept_bytes_ > config_.journal_bytes, {}};
  put_head(promised_, life_, record.bytes);
  if (record.anew) {
    // From where its owner has not taken what is decided: it gets that again after a start.
    const std::uint64_t from = std::max(taken_upto_, log_.base());
    const std::vector<std::byte> state = pack_state(log_.state(from));
    std::array<std::byte, 11> head{};
    ByteWriter out{head};
    out.be(std::uint8_t{0});
    out.varint(state.size());
    record.bytes.insert(record.bytes.end(), out.written().begin(), out.written().end());
    record.bytes.insert(record.bytes.end(), state.begin(), state.end());
    put_entries(log_, from, writer_, record.bytes);
    kept_bytes_ = 0;
  } else if (changed || seats_decided_) {
    put_entries(log_, changed ? log_.changed() - 1 : log_.tail(), writer_, record.bytes);
  } else {
    record.bytes.push_back(std::byte{2});
  }
  if (changed) {
    // What was synced and is another entry now does not count as synced.
    const std::uint64_t same = log_.changed() - 1;
    kept_tail_ = std::min(kept_tail_, same);
    for (std::size_t i = 0; i < asked_.size(); ++i) asked_[i].tail = std::min(asked_[i].tail, same);
  }
  state_changed_ = seats_decided_ = false;
  kept_bytes_ += record.bytes.size();
  asked_promise_ = promised_;
  log_.saved();
  asked_.push_back({record.mark, promised_, log_.tail()});
  records_.push_back(std::move(record));
}

void OrderVoter::on_kept(Time now, std::uint64_t mark, Effects& fx) {
  stirred_ = true;
  const bool before = promise_kept();
  while (!asked_.empty() && asked_.front().mark <= mark) {
    kept_promise_ = asked_.front().promised;
    kept_tail_ = asked_.front().tail;
    asked_.pop_front();
  }
  if (!promise_kept()) return;
  if (!before && given_ && given_->promise.epoch == promised_)
    if (const LinkInfo* to = link(given_->to)) send(to->id, Flow::control, given_->promise, fx);
  if (auto* stands = std::get_if<Standing>(&role_)) {
    stands->votes[me_] = life_;
    if (const Elected how = elected(stands->votes); how != Elected::no) win(now, how);
  }
}

bool OrderVoter::recover(std::span<const std::vector<std::byte>> records) {
  BOATO_CHECK(log_.tail() == 0 && promised_ == OrderEpoch{});
  OrderEpoch promised;
  Incarnation life = life_;
  std::uint64_t decided = 0;
  for (const std::vector<std::byte>& record : records) {
    ByteReader in{record};
    promised.round = in.varint();
    promised.voter = in.be<std::uint8_t>();
    promised.incarnation = Incarnation{in.varint()};
    life = Incarnation{in.varint()};
    auto what = in.be<std::uint8_t>();
    if (what == 2 && in.done()) continue;
    if (what == 0) {
      const auto state = read_state(in.bytes(in.varint()));
      if (!state || (state->lsn > 0 && !log_.install(*state))) return false;
      exposed_ = taken_upto_ = state->lsn;
      generation_ = state->seats.generation;
      what = in.be<std::uint8_t>();
    }
    decided = in.varint();
    const std::uint64_t after = in.varint(), chain = in.be<std::uint64_t>();
    if (!in.ok() || what != 1 || after > log_.tail() || after < log_.committed()) return false;
    if (!reader_.read(in.rest())) return false;
    if (after < log_.tail()) log_.cut(after + 1);
    if (log_.take(after, chain, reader_.entries()) != OrderLog::Taken::all) return false;
  }
  if (promised < log_.epoch() || decided > log_.tail()) return false;
  decide({}, decided);
  seats_decided_ = false;
  log_.saved();
  promised_ = kept_promise_ = asked_promise_ = no_turn_upto_ = promised;
  rounds_ = promised.round;
  life_ = voters_[me_].life = life;
  kept_tail_ = log_.tail();
  fresh_ = false;
  place_voters();
  return true;
}

}  // namespace boato
