// SPDX-License-Identifier: Apache-2.0
// The epoch that this voter has promised, the leader in that epoch, and this voter's role. An epoch begins
// with an election. Within it, leadership moves with a token, whose number rises with each transfer.
#pragma once

#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/voter_slots.hpp"
#include "overlay/sequencer/voter_timer.hpp"

#include <algorithm>
#include <cstdint>

namespace boato::sequencer {

enum class VoterRole : std::uint8_t {
  follower,
  pre_candidate,  // It asks whether the others would vote for it, and has promised nothing yet.
  candidate,      // It collects promises for an epoch of its own.
  leader,         // It holds the token and appends entries.
  transferring,   // It has granted the token, and has not yet seen the successor use it.
};

class EpochState {
 public:
  EpochState(const OrderLog& log, VoterTimer& timer, const VoterSlots& slots)
      : log_{log}, timer_{timer}, slots_{slots} {}

  [[nodiscard]] const OrderEpoch& promised() const { return promised_; }
  // The number of the latest token of the promised epoch that this voter has seen in use.
  [[nodiscard]] std::uint64_t token() const { return token_; }
  // The slot that holds this token, or wire::no_holder.
  [[nodiscard]] std::uint8_t leader() const { return leader_; }
  [[nodiscard]] VoterRole role() const { return role_; }
  [[nodiscard]] bool is_leader() const { return role_ == VoterRole::leader; }
  [[nodiscard]] bool is_campaigning() const {
    return role_ == VoterRole::pre_candidate || role_ == VoterRole::candidate;
  }
  // The last entry of the log belongs to the promised epoch.
  [[nodiscard]] bool is_log_current() const { return log_.epoch() == promised_; }
  [[nodiscard]] bool has_committed_in_epoch() const { return log_.epoch_at(log_.committed()) == promised_; }
  // An earlier process of this voter may have taken part in `epoch`.
  [[nodiscard]] bool precedes_restart(const OrderEpoch& epoch) const { return epoch <= recovered_; }

  // Moves to a later epoch as a follower. From here on, nothing of earlier epochs is acknowledged or written.
  void promise(const OrderEpoch& epoch);
  // Promises an epoch that is later than all that this voter has heard of, with itself as the candidate.
  void promise_own_epoch(Slot slot, Incarnation process);
  void observe_round(std::uint64_t round) { highest_round_ = std::max(highest_round_, round); }
  void restore(const OrderEpoch& recovered);

  void become_follower() { role_ = VoterRole::follower; }
  void become_pre_candidate() { role_ = VoterRole::pre_candidate; }
  void become_candidate() { role_ = VoterRole::candidate; }
  void become_leader(std::uint64_t number);
  void begin_transfer() { role_ = VoterRole::transferring; }
  // Another voter reports that token `number` is in use.
  void follow(std::uint64_t number, std::uint8_t holder);
  void forget_leader() { leader_ = wire::no_holder; }
  // Gives up the token or the candidacy. Only a new epoch can have a leader again.
  void resign();
  void on_reassigned(const Reassignment& change);

 private:
  const OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;

  OrderEpoch promised_;
  OrderEpoch recovered_;  // The last promise of the previous process.
  std::uint64_t highest_round_ = 0;
  std::uint64_t token_ = 0;
  std::uint8_t leader_ = wire::no_holder;
  VoterRole role_ = VoterRole::follower;
};

}  // namespace boato::sequencer
