// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/voter_slots.hpp"

#include "overlay/sequencer/mutants.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>
#include <chrono>

namespace boato::sequencer {
namespace {

constexpr Duration proposal_lifetime = std::chrono::seconds{5};

}  // namespace

std::optional<Reassignment> VoterSlots::reassign() {
  if (const Seats* present = committed(); proposal_ && present && present->number >= proposal_->number)
    drop_proposal();
  const auto configurations = active();
  const std::pair version{log_.seatings(), configurations.size()};
  if (std::exchange(assigned_for_, version) == version) return std::nullopt;

  Reassignment change{std::exchange(peers_, assignment())};
  const PeerId& self = context_.self.id;
  const Slot former = std::exchange(own_, find(self).value_or(no_slot));
  change.moved = former != own_;
  for (Slot slot = 0; slot < places_max; ++slot)
    if (peers_[slot] && peers_[slot] != change.before[slot] &&
        std::ranges::count(change.before, peers_[slot]) > 0)
      change.moved = true;

  const auto names_self = [&](const OrderLog::Seated& c) { return c.seats.has(self); };
  is_voter_ = configurations.empty() ? initial_.has(self) : std::ranges::any_of(configurations, names_self);
  // The topic's record can show that this voter was removed before its own log does.
  if (proposal_ && proposal_->is_final && !proposal_->voters.has(self)) is_voter_ = false;
  // A later configuration of the log may have given this voter's slot to another peer.
  if (own_ == no_slot) is_voter_ = false;
  return change;
}

SlotPeers VoterSlots::assignment() const {
  const auto configurations = active();
  SlotPeers peers;
  for (const OrderLog::Seated& configuration : configurations)
    for (const Seat& seat : configuration.seats.voters) peers[seat.place] = seat.peer;
  if (configurations.empty()) std::ranges::copy(initial_.voters(), peers.begin());
  if (!proposal_ || configurations.size() != 1) return peers;
  // A newcomer gets a slot that nobody has used lately, because a slot must have one writer in an epoch.
  for (const PeerId& newcomer : proposal_->voters.voters()) {
    if (std::ranges::find(peers, newcomer) != peers.end()) continue;
    Slot slot = proposal_->number % places_max;
    while (peers[slot]) slot = (slot + 1) % places_max;
    peers[slot] = newcomer;
  }
  return peers;
}

std::optional<Slot> VoterSlots::find(const PeerId& id) const {
  for (Slot slot = 0; slot < places_max; ++slot)
    if (peers_[slot] == id) return slot;
  return std::nullopt;
}

const LinkInfo* VoterSlots::link(Slot slot) const {
  return slot < places_max && slot != own_ && peers_[slot] ? context_.links.find(*peers_[slot]) : nullptr;
}

Duration VoterSlots::longest_round_trip() const {
  Duration longest{0};
  for (Slot slot = 0; slot < places_max; ++slot)
    if (const LinkInfo* to = link(slot)) longest = std::max(longest, to->rtt);
  return longest;
}

bool VoterSlots::is_only_voter() const {
  if (!is_voter_) return false;
  const auto configurations = active();
  if (configurations.empty()) return initial_.size() == 1;
  return configurations.size() == 1 && configurations.front().seats.voters.size() == 1;
}

bool VoterSlots::has_committed_slot() const {
  const Seats* present = committed();
  return present && std::ranges::any_of(present->voters, [&](const Seat& seat) {
           return seat.peer == context_.self.id && seat.life == incarnation_;
         });
}

// Joint consensus: until a new configuration is committed, both it and the former one must agree. Afterwards
// the former one can decide nothing, because a majority of it knows the change.
std::span<const OrderLog::Seated> VoterSlots::quorum_sets(std::uint64_t lsn) const {
  const auto sets = log_.seats(lsn);
  if (sets.size() > 1 && BOATO_MUTANT(mutant::next_configuration_decides_alone)) return sets.last(1);
  if (sets.size() > 1 && BOATO_MUTANT(mutant::former_configuration_decides_alone)) return sets.first(1);
  return sets;
}

const Seats* VoterSlots::committed() const {
  const auto configurations = log_.seats(log_.committed());
  return configurations.empty() ? nullptr : &configurations.back().seats;
}

bool VoterSlots::is_configured(Slot slot) const {
  return std::ranges::any_of(active(), [&](const OrderLog::Seated& c) {
    return std::ranges::find(c.seats.voters, slot, &Seat::place) != c.seats.voters.end();
  });
}

bool VoterSlots::predates(std::uint64_t number) const {
  const auto configurations = active();
  return !configurations.empty() && wire::is_before_recovery(configurations.back().seats.number, number);
}

void VoterSlots::propose(Time now, std::uint64_t number, const wire::ReplicaSet& voters, bool is_final) {
  // While the log is empty, the voters of the latest record are the ones that may create it.
  if (is_final && number > initial_number_ && log_.tail() == 0) {
    initial_ = voters;
    initial_number_ = number;
    assigned_for_.reset();
  }
  if (const Seats* present = committed(); present && number <= present->number) return;
  if (proposal_ && proposal_->is_final && number <= proposal_->number) return;
  const bool is_repeated = proposal_ && proposal_->number == number && proposal_->voters == voters &&
                           proposal_->is_final == is_final;
  if (!is_repeated) {
    assigned_for_.reset();
    timer_.on_progress();
  }
  proposal_ = Proposal{number, voters, is_final, is_final ? never : now + proposal_lifetime};
  timer_.request_flush();
}

void VoterSlots::drop_proposal() {
  proposal_.reset();
  assigned_for_.reset();
}

}  // namespace boato::sequencer
