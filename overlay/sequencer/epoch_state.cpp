// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/epoch_state.hpp"

#include "overlay/base/check.hpp"

namespace boato::sequencer {

void EpochState::promise(const OrderEpoch& epoch) {
  BOATO_CHECK(epoch > promised_);
  promised_ = epoch;
  observe_round(epoch.round);
  token_ = 0;
  resign();
}

void EpochState::promise_own_epoch(Slot slot, Incarnation process) {
  promise({highest_round_ + 1, static_cast<std::uint8_t>(slot), process});
}

void EpochState::restore(const OrderEpoch& recovered) {
  promised_ = recovered_ = recovered;
  highest_round_ = recovered.round;
}

void EpochState::become_leader(std::uint64_t number) {
  token_ = number;
  leader_ = static_cast<std::uint8_t>(slots_.own());
  role_ = VoterRole::leader;
  timer_.on_progress();
}

void EpochState::follow(std::uint64_t number, std::uint8_t holder) {
  token_ = number;
  // A6: if the token is reported in this voter's own slot, it ended with an earlier process.
  leader_ = holder == slots_.own() || holder >= places_max ? wire::no_holder : holder;
  role_ = VoterRole::follower;  // This completes a transfer.
  timer_.on_progress();
}

void EpochState::resign() {
  role_ = VoterRole::follower;
  forget_leader();
  timer_.on_progress();
}

void EpochState::on_reassigned(const Reassignment& change) {
  if (leader_ < places_max && slots_.peer(leader_) != change.before[leader_]) {
    const std::optional<PeerId>& peer = change.before[leader_];
    const auto slot = peer ? slots_.find(*peer) : std::nullopt;
    leader_ = static_cast<std::uint8_t>(slot.value_or(wire::no_holder));
  }
  // Votes are counted by slot, so a campaign cannot continue after peers have moved.
  if (!slots_.is_voter() || (is_campaigning() && change.moved)) {
    role_ = VoterRole::follower;
    if (leader_ == slots_.own()) forget_leader();
  }
}

}  // namespace boato::sequencer
