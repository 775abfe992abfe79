// SPDX-License-Identifier: Apache-2.0
// Maps slots to peers. A peer occupies a slot if an active configuration of the log names it, or if a
// proposal is about to add it. Before a log exists, the initial voters occupy the slots.
#pragma once

#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/voter_context.hpp"
#include "overlay/sequencer/voter_timer.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

namespace boato::sequencer {

// The voters that configuration `number` should have.
struct Proposal {
  std::uint64_t number = 0;
  wire::ReplicaSet voters;
  bool is_final = false;  // The topic's record already names these voters.
  Time expires = never;
};

using SlotPeers = std::array<std::optional<PeerId>, places_max>;

struct Reassignment {
  SlotPeers before;
  bool moved = false;  // A peer has changed its slot, or this voter has gained or lost one.
};

class VoterSlots {
 public:
  VoterSlots(const VoterContext& context, const OrderLog& log, VoterTimer& timer, wire::ReplicaSet initial,
             std::uint64_t initial_number)
      : context_{context},
        log_{log},
        timer_{timer},
        initial_{std::move(initial)},
        initial_number_{initial_number},
        incarnation_{context.self.incarnation} {}

  // Brings the slots up to date with the log and the proposal. Returns nothing if neither has changed.
  [[nodiscard]] std::optional<Reassignment> reassign();

  [[nodiscard]] const std::optional<PeerId>& peer(Slot slot) const { return peers_[slot]; }
  [[nodiscard]] std::optional<Slot> find(const PeerId& id) const;
  // Returns null for this voter, for an empty or invalid slot, and for a peer without a link.
  [[nodiscard]] const LinkInfo* link(Slot slot) const;
  [[nodiscard]] Duration longest_round_trip() const;
  template <class Message>
  void send(Slot to, const Message& message, Effects& fx) const {
    if (const LinkInfo* found = link(to)) context_.send(found->id, message, fx);
  }
  // Encodes the message once, for every linked slot that `wanted` selects.
  template <class Message, class Predicate>
  void send_to_each(Predicate wanted, const Message& message, Effects& fx) const {
    std::array<LinkId, places_max> to{};
    std::size_t count = 0;
    for (Slot slot = 0; slot < places_max; ++slot)
      if (const LinkInfo* found = peers_[slot] && wanted(slot) ? link(slot) : nullptr)
        to[count++] = found->id;
    context_.send(std::span{to}.first(count), message, fx);
  }
  template <class Message>
  void broadcast(const Message& message, Effects& fx) const {
    send_to_each([](Slot) { return true; }, message, fx);
  }

  // This voter's slot, or no_slot.
  [[nodiscard]] Slot own() const { return own_; }
  // Identifies this voter's state. It outlives the process only if the journal is recovered.
  [[nodiscard]] Incarnation incarnation() const { return incarnation_; }
  void restore_incarnation(Incarnation recovered) { incarnation_ = recovered; }
  // An active configuration names this peer. Otherwise it is a learner, which only copies the log.
  [[nodiscard]] bool is_voter() const { return is_voter_; }
  [[nodiscard]] bool is_only_voter() const;
  // The committed configuration names this peer with its present incarnation.
  [[nodiscard]] bool has_committed_slot() const;

  // The last committed configuration and those that follow it in the log. Empty: there is no log yet.
  [[nodiscard]] std::span<const OrderLog::Seated> active() const { return log_.seats(log_.tail()); }
  // The configurations of the log up to `lsn` that must each have a quorum for a commit or an election.
  [[nodiscard]] std::span<const OrderLog::Seated> quorum_sets(std::uint64_t lsn) const;
  // Returns null if no configuration is committed.
  [[nodiscard]] const Seats* committed() const;
  // An active configuration uses this slot.
  [[nodiscard]] bool is_configured(Slot slot) const;
  // The log's configuration is older than the recovery from which configuration `number` descends.
  [[nodiscard]] bool predates(std::uint64_t number) const;
  // The voters that create the log if there is none, and the number of their configuration.
  [[nodiscard]] const wire::ReplicaSet& initial() const { return initial_; }
  [[nodiscard]] std::uint64_t initial_number() const { return initial_number_; }

  void propose(Time now, std::uint64_t number, const wire::ReplicaSet& voters, bool is_final);
  [[nodiscard]] const std::optional<Proposal>& proposal() const { return proposal_; }
  void drop_proposal();

 private:
  [[nodiscard]] SlotPeers assignment() const;

  const VoterContext& context_;
  const OrderLog& log_;
  VoterTimer& timer_;

  wire::ReplicaSet initial_;
  std::uint64_t initial_number_;
  Incarnation incarnation_;
  std::optional<Proposal> proposal_;
  SlotPeers peers_{};
  Slot own_ = no_slot;
  bool is_voter_ = false;
  // OrderLog::seatings() and the number of active configurations at the last assignment. It is empty after a
  // change of the proposal or of the initial voters.
  std::optional<std::pair<std::uint64_t, std::size_t>> assigned_for_;
};

}  // namespace boato::sequencer
