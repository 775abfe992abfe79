// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/config_changer.hpp"

#include "overlay/sequencer/mutants.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato::sequencer {
namespace {

constexpr std::uint64_t generation_step_max = std::uint64_t{1} << 24;

}  // namespace

void ConfigChanger::apply() {
  const auto change = slots_.reassign();
  if (!change) return;
  progress_.on_reassigned(*change);
  epoch_.on_reassigned(*change);
}

// The leader makes one change at a time, and only after it has committed an entry in its epoch. Otherwise two
// changes from different epochs could have disjoint quorums (Ongaro 2015, the bug in single-server changes).
void ConfigChanger::advance(Time now) {
  if (slots_.proposal() && slots_.proposal()->expires <= now) slots_.drop_proposal();
  if (!epoch_.is_leader() || !epoch_.has_committed_in_epoch()) return;
  const auto configurations = slots_.active();
  if (configurations.size() != 1) return;
  const Seats& present = configurations.front().seats;
  auto changed = with_higher_generation(present);
  if (!changed) changed = with_new_incarnation(present);
  if (!changed) changed = with_proposed_voters(now, present);
  if (!changed) return;
  log_.append({EntryKind::seats, epoch_.promised(), {}, {}, 0, std::move(*changed)});
  apply();
  timer_.on_progress();
}

bool ConfigChanger::is_change_pending() const {
  const Seats* present = slots_.committed();
  if (!present) return false;
  return slots_.proposal() || std::ranges::any_of(present->voters, [&](const Seat& seat) {
           return (seat.place == slots_.own() || slots_.link(seat.place)) &&
                  progress_[seat.place].incarnation > seat.life;
         });
}

void ConfigChanger::on_known_generation(std::uint64_t generation) {
  if (generation > std::max(known_generation_, committer_.generation())) timer_.request_flush();
  known_generation_ = std::max(known_generation_, generation);
}

// A new log takes its generation from its voters' clocks, so members may know a higher one from a lost log.
// The random step keeps two logs apart that pass the same generation.
std::optional<Seats> ConfigChanger::with_higher_generation(const Seats& present) {
  if (known_generation_ <= present.generation || wire::is_of_later_lineage(known_generation_, present.number))
    return std::nullopt;
  Seats changed = present;
  changed.generation = known_generation_ + 1 + rng_.below(generation_step_max);
  return changed;
}

// A voter that has lost its state counts again once it has copied the whole log.
std::optional<Seats> ConfigChanger::with_new_incarnation(const Seats& present) const {
  for (std::size_t i = 0; i < present.voters.size(); ++i) {
    const Seat& seat = present.voters[i];
    if (progress_[seat.place].incarnation <= seat.life || !progress_.has_all_entries(seat.place)) continue;
    Seats changed = present;
    changed.voters[i].life = progress_[seat.place].incarnation;
    return changed;
  }
  return std::nullopt;
}

// The voters change when every newcomer has the whole log. One voter more than a quorum must be ready,
// because one of them may have failed unnoticed.
std::optional<Seats> ConfigChanger::with_proposed_voters(Time now, const Seats& present) {
  const std::optional<Proposal>& proposal = slots_.proposal();
  if (!proposal || proposal->number <= present.number || !has_run_steadily(now)) return std::nullopt;
  if (!proposal->is_final && proposal->number != wire::next_configuration(present.number))
    return std::nullopt;
  Seats changed{present.generation, proposal->number, {}};
  std::size_t ready = 0;
  for (Slot slot = 0; slot < places_max; ++slot) {
    const std::optional<PeerId>& peer = slots_.peer(slot);
    if (!peer || !proposal->voters.has(*peer)) continue;
    const Incarnation reported = progress_[slot].incarnation;
    const auto seat = std::ranges::find(present.voters, slot, &Seat::place);
    const bool is_newcomer = seat == present.voters.end();
    const bool has_log = is_newcomer ? progress_.has_all_entries(slot)
                                     : progress_.has_committed_entries(slot) && seat->life == reported;
    const bool is_ready = (has_log && (slot == slots_.own() || slots_.link(slot))) ||
                          BOATO_MUTANT(mutant::absent_newcomer_gets_slot);
    if (is_newcomer && !is_ready) return std::nullopt;
    ready += is_ready ? 1 : 0;
    changed.voters.push_back({static_cast<std::uint8_t>(slot), *peer, is_newcomer ? reported : seat->life});
  }
  if (changed.voters.size() != proposal->voters.size()) return std::nullopt;
  if (ready < std::min(changed.voters.size(), changed.quorum() + 1)) return std::nullopt;
  return changed;
}

// A leader whose process was paused still believes that every voter is present. The news of failures reaches
// it in the moments after the pause, so it waits for one retry interval before it changes the voters.
bool ConfigChanger::has_run_steadily(Time now) {
  if (now - checked_at_ > 2 * config_.again_after) running_since_ = now;
  checked_at_ = now;
  if (now - running_since_ >= config_.again_after ||
      BOATO_MUTANT(mutant::paused_leader_changes_voters_at_once))
    return true;
  check_again_at_ = running_since_ + config_.again_after;
  return false;
}

// The peer is linked, and has either lost its state or is proposed as a new voter.
bool ConfigChanger::waits_for_slot(Slot slot) const {
  const auto configurations = slots_.active();
  if (configurations.size() != 1 || !slots_.link(slot)) return false;
  const std::vector<Seat>& seats = configurations.front().seats.voters;
  if (const auto seat = std::ranges::find(seats, slot, &Seat::place); seat != seats.end())
    return seat->life < progress_[slot].incarnation;
  return slots_.proposal() && slots_.proposal()->voters.has(*slots_.peer(slot));
}

// Under load an acknowledgement always trails the log, so a voter would never have all entries. If it lacks
// only a few, the leader pauses for about two round trips. The longest retry interval separates two pauses.
bool ConfigChanger::pause_for_catch_up(Time now) {
  bool is_any_close = false;
  for (Slot slot = 0; slot < places_max && !is_any_close; ++slot) {
    const VoterProgress& voter = progress_[slot];
    is_any_close = voter.epoch == epoch_.promised() && voter.match > 0 && voter.match < log_.tail() &&
                   voter.match + config_.seat_entries >= log_.tail() && waits_for_slot(slot);
  }
  if (!is_any_close) {
    paused_until_ = never;
  } else if (paused_until_ == never && now >= next_pause_from_) {
    paused_until_ = now + 2 * slots_.longest_round_trip() + config_.again_after;
    next_pause_from_ = paused_until_ + config_.again_max;
  }
  return paused_until_ != never && now < paused_until_;
}

Time ConfigChanger::next_deadline() const {
  return std::min(check_again_at_, epoch_.is_leader() ? paused_until_ : never);
}

void ConfigChanger::on_deadline(Time now) {
  if (paused_until_ <= now) paused_until_ = never;
  if (check_again_at_ <= now) check_again_at_ = never;
}

}  // namespace boato::sequencer
