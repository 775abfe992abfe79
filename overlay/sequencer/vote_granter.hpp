// SPDX-License-Identifier: Apache-2.0
// Answers the pre-votes and vote requests of other voters (rules A7 and A8). Election is the asking side.
#pragma once

#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/status_exchange.hpp"
#include "overlay/sequencer/voter_journal.hpp"

#include <optional>

namespace boato::sequencer {

class VoteGranter {
 public:
  VoteGranter(const VoterContext& context, const OrderLog& log, VoterTimer& timer, const VoterSlots& slots,
              EpochState& epoch, LeaderMonitor& monitor, const VoterJournal& journal,
              const StatusExchange& status)
      : context_{context},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        monitor_{monitor},
        journal_{journal},
        status_{status} {}

  void on_pre_vote_request(Time now, const LinkInfo& from, Slot slot, const wire::Canvass& request,
                           Effects& fx);
  void on_vote_request(Time now, const LinkInfo& from, Slot slot, const wire::Prepare& request, Effects& fx);
  // Sends the vote that has waited for the journal.
  void on_promise_synced(Effects& fx) const;

 private:
  struct Vote {
    Slot candidate = 0;
    wire::Promise promise;
  };

  [[nodiscard]] bool is_recent_enough(const LogPosition& candidate) const;
  [[nodiscard]] bool has_voted_in_epoch() const {
    return last_vote_ && last_vote_->promise.epoch == epoch_.promised();
  }

  const VoterContext& context_;
  const OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  EpochState& epoch_;
  LeaderMonitor& monitor_;
  const VoterJournal& journal_;
  const StatusExchange& status_;

  std::optional<Vote> last_vote_;
};

}  // namespace boato::sequencer
