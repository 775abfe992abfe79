// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/log_sender.hpp"

#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace boato::sequencer {

void LogSender::send(Effects& fx) {
  const bool announces = std::exchange(must_announce_, false);
  // A snapshot ends at the runs that were announced to the members, so its receiver can announce the rest.
  const std::uint64_t snapshot_lsn = committer_.snapshot_lsn();
  std::array<const LinkInfo*, places_max> due{};
  for (Slot slot = 0; slot < places_max; ++slot) {
    if (!slots_.peer(slot)) continue;
    if (const LinkInfo* link = needs_snapshot(slot, snapshot_lsn) ? slots_.link(slot) : nullptr) {
      send_snapshot(snapshot_lsn, std::array{link->id}, fx);
      progress_.on_snapshot_sent(slot, snapshot_lsn);
    }
    if (announces || (serves(slot) && progress_[slot].sent < log_.tail())) due[slot] = slots_.link(slot);
  }
  // Voters that lack the same entries share one encoded message.
  for (Slot first = 0; first < places_max; ++first) {
    if (!due[first]) continue;
    const std::uint64_t after = progress_[first].sent;
    std::array<Slot, places_max> group{};
    std::array<LinkId, places_max> to{};
    std::size_t count = 0;
    for (Slot slot = first; slot < places_max; ++slot) {
      if (!due[slot] || progress_[slot].sent != after) continue;
      to[count] = std::exchange(due[slot], nullptr)->id;
      group[count++] = slot;
    }
    const std::uint64_t upto = send_page(after, std::span{to}.first(count), fx);
    for (const Slot slot : std::span{group}.first(count)) progress_.on_entries_sent(slot, upto);
  }
}

// A new leader assumes that the others have its log. A voter that lacks entries requests them.
void LogSender::announce_token() {
  must_announce_ = true;
  for (Slot slot = 0; slot < places_max; ++slot)
    progress_.set_sent(slot, std::max(progress_[slot].sent, log_.tail()));
}

void LogSender::serve_outsider(Time now, const LinkInfo& peer, std::uint64_t after, Effects& fx) {
  if (now < next_outsider_from_ || after >= log_.tail()) return;
  next_outsider_from_ = now + context_.config.again_after;
  send_page(after, std::array{peer.id}, fx);
}

void LogSender::answer_outsider_pre_vote(Time now, const LinkInfo& peer, const LogPosition& position,
                                         Effects& fx) {
  if (position < log_.position()) {
    serve_outsider(now, peer, log_.has(position) ? std::min(position.lsn, log_.committed()) : 0, fx);
  } else if (position == log_.position() && log_.committed() > log_.base()) {
    // A removed voter can have the entry that removes it, and miss that this entry is committed.
    serve_outsider(now, peer, log_.committed() - 1, fx);
  }
}

bool LogSender::serves(Slot slot) const {
  return epoch_.is_leader() || epoch_.role() == VoterRole::transferring || progress_[slot].wants_entries;
}

bool LogSender::needs_snapshot(Slot slot, std::uint64_t lsn) const {
  if (lsn == 0 || !serves(slot)) return false;
  const VoterProgress& voter = progress_[slot];
  // A newcomer that has been sent nothing begins with a snapshot.
  if (voter.sent == 0 && !slots_.is_configured(slot)) return true;
  // In memory, a voter is stuck if the payload of its next entry has been evicted.
  return !context_.config.disk && voter.epoch == epoch_.promised() && voter.match > 0 &&
         voter.match < std::min(lsn, voter.sent) && voter.snapshot <= voter.match &&
         log_.gone(voter.match + 1) && !BOATO_MUTANT(mutant::no_snapshot_for_evicted_payload);
}

// Sends one page of the entries that follow `after`, or a snapshot if they are trimmed. Returns the last
// position that the message covers.
std::uint64_t LogSender::send_page(std::uint64_t after, std::span<const LinkId> to, Effects& fx) {
  if (after < log_.base()) {
    send_snapshot(committer_.snapshot_lsn(), to, fx);
    return committer_.snapshot_lsn();
  }
  after = std::min(after, log_.tail());
  std::uint64_t upto = after;
  writer_.clear();
  while (upto < log_.tail() && writer_.bytes().size() < context_.config.page_bytes)
    writer_.add(log_.entry(++upto));
  context_.send(
      to,
      wire::Order{context_.topic, status_.own(), log_.epoch(), after, log_.chain_at(after), writer_.bytes()},
      fx);
  return upto;
}

void LogSender::send_snapshot(std::uint64_t lsn, std::span<const LinkId> to, Effects& fx) const {
  const std::vector<std::byte> packed = pack_state(log_.state(lsn));
  context_.send(to, wire::OrderSnapshot{context_.topic, status_.own(), packed}, fx, Flow::repair);
}

}  // namespace boato::sequencer
