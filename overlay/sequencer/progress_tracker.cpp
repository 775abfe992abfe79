// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/progress_tracker.hpp"

#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace boato::sequencer {

bool ProgressTracker::has_committed_entries(Slot slot) const {
  const VoterProgress& voter = voters_[slot];
  return (!voter.is_unconfirmed || BOATO_MUTANT(mutant::silent_voter_counts_as_up_to_date)) &&
         voter.epoch == epoch_.promised() && voter.match >= log_.committed();
}

bool ProgressTracker::has_all_entries(Slot slot) const {
  return has_committed_entries(slot) && voters_[slot].match >= log_.tail();
}

// Only the incarnation that the configuration names counts. A later one has lost what that one acknowledged.
std::uint64_t ProgressTracker::quorum_match(const Seats& configuration) const {
  std::array<std::uint64_t, wire::voters_max> matches{};
  for (std::size_t i = 0; i < configuration.voters.size(); ++i) {
    const Seat& seat = configuration.voters[i];
    const VoterProgress& voter = voters_[seat.place];
    if (voter.epoch == epoch_.promised() &&
        (voter.incarnation == seat.life || BOATO_MUTANT(mutant::new_incarnation_counts_as_old)))
      matches[i] = voter.match;
  }
  std::ranges::sort(matches, std::greater{});
  return matches[configuration.quorum() - 1];
}

template <class Predicate>
bool ProgressTracker::is_any_linked(Predicate predicate) const {
  for (Slot slot = 0; slot < places_max; ++slot)
    if (predicate(voters_[slot]) && slots_.link(slot)) return true;
  return false;
}

bool ProgressTracker::is_any_ahead() const {
  return is_any_linked([&](const VoterProgress& voter) {
    if (voter.match == 0) return false;
    if (voter.epoch != epoch_.promised()) return voter.epoch > epoch_.promised();
    // A log of an older epoch lacks the first entry of this epoch, however long it is.
    return voter.match > log_.tail() || !epoch_.is_log_current();
  });
}

bool ProgressTracker::is_any_behind() const {
  return is_any_linked([&](const VoterProgress& voter) {
    return voter.epoch < epoch_.promised() || voter.match < log_.tail();
  });
}

bool ProgressTracker::is_any_in_later_epoch() const {
  return is_any_linked([&](const VoterProgress& voter) { return voter.epoch > epoch_.promised(); });
}

Slot ProgressTracker::most_advanced() const {
  const auto position = [&](Slot slot) { return std::tie(voters_[slot].epoch, voters_[slot].match); };
  Slot best = slots_.own();
  for (Slot slot = 0; slot < places_max; ++slot)
    if (slots_.link(slot) && (best == slots_.own() || position(slot) > position(best))) best = slot;
  return best;
}

ProgressTracker::Report ProgressTracker::on_status(Time now, Slot slot, const wire::VoterState& status) {
  VoterProgress& voter = voters_[slot];
  if (status.life < voter.incarnation) return Report::stale;
  const bool has_lost_state = status.life > voter.incarnation;
  if (has_lost_state) {
    const Incarnation process = voter.process;
    voter = {};
    voter.process = process;
    voter.incarnation = status.life;
    voter.wants_status = true;
  }
  voter.heard_at = now;
  voter.commit = std::max(voter.commit, status.commit);
  voter.is_unconfirmed = false;
  if (status.epoch > voter.epoch) {
    voter.epoch = status.epoch;
    voter.match = status.end;
  } else if (status.epoch == voter.epoch) {
    voter.match = std::max(voter.match, status.end);  // Messages may overtake each other.
  }
  return has_lost_state ? Report::new_incarnation : Report::same_incarnation;
}

void ProgressTracker::update_own_match(std::uint64_t match) {
  voters_[slots_.own()].epoch = epoch_.promised();
  voters_[slots_.own()].match = match;
}

void ProgressTracker::forget_matches_before(Time time) {
  for (VoterProgress& voter : voters_)
    if (voter.heard_at < time) voter.match = 0;
}

bool ProgressTracker::on_link_up(Slot slot, Incarnation process) {
  VoterProgress& voter = voters_[slot];
  // The voter may have missed messages, or lost all of its state.
  voter.wants_status = true;
  voter.snapshot = 0;
  if (process <= voter.process) return false;
  voter.process = process;
  voter.is_unconfirmed = true;
  return true;
}

// A peer that moves to another slot keeps its progress.
void ProgressTracker::on_reassigned(const Reassignment& change) {
  const auto before = voters_;
  for (Slot slot = 0; slot < places_max; ++slot) {
    const std::optional<PeerId>& peer = slots_.peer(slot);
    if (peer == change.before[slot]) continue;
    voters_[slot] = {};
    if (!peer) continue;
    if (const auto former = std::ranges::find(change.before, peer); former != change.before.end()) {
      voters_[slot] = before[static_cast<Slot>(former - change.before.begin())];
    } else if (const LinkInfo* link = slots_.link(slot)) {
      voters_[slot].process = link->incarnation;
      voters_[slot].wants_status = true;
    }
  }
  update_own_incarnation();
}

void ProgressTracker::on_entries_requested(Slot slot, std::uint64_t after) {
  if (after >= log_.tail()) return;
  voters_[slot].wants_entries = true;
  voters_[slot].sent = after;
}

void ProgressTracker::on_entries_sent(Slot slot, std::uint64_t upto) {
  voters_[slot].sent = upto;
  voters_[slot].has_status = true;
  if (upto >= log_.tail()) voters_[slot].wants_entries = false;
}

void ProgressTracker::on_snapshot_sent(Slot slot, std::uint64_t lsn) {
  voters_[slot].sent = std::max(voters_[slot].sent, lsn);
  voters_[slot].snapshot = lsn;
}

void ProgressTracker::forget_snapshots() {
  for (VoterProgress& voter : voters_) voter.snapshot = 0;
}

bool ProgressTracker::take_status_due(Slot slot, bool has_news) {
  const bool is_requested = std::exchange(voters_[slot].wants_status, false);
  return slot != slots_.own() && !std::exchange(voters_[slot].has_status, false) &&
         (is_requested || has_news);
}

}  // namespace boato::sequencer
