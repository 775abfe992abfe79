// SPDX-License-Identifier: Apache-2.0
// Sends entries and snapshots. The leader pushes new entries to all voters, and any voter serves a request.
#pragma once

#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/entry_codec.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/status_exchange.hpp"

#include <cstdint>
#include <span>

namespace boato::sequencer {

class LogSender {
 public:
  LogSender(const VoterContext& context, const OrderLog& log, const VoterSlots& slots,
            const EpochState& epoch, ProgressTracker& progress, const Committer& committer,
            const StatusExchange& status)
      : context_{context},
        log_{log},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        committer_{committer},
        status_{status} {}

  // Sends each voter that lacks entries the next page of them.
  void send(Effects& fx);
  // This voter has become the leader. The next send() reaches all voters, even if it has no entry for them.
  void announce_token();

  // A peer without a slot may have missed that it was removed, or that it was never added. It asks the voters
  // that it knows, and the log informs it. At most one such peer is served in a retry interval.
  void serve_outsider(Time now, const LinkInfo& peer, std::uint64_t after, Effects& fx);
  void answer_outsider_pre_vote(Time now, const LinkInfo& peer, const LogPosition& position, Effects& fx);

 private:
  [[nodiscard]] bool serves(Slot slot) const;
  [[nodiscard]] bool needs_snapshot(Slot slot, std::uint64_t lsn) const;
  std::uint64_t send_page(std::uint64_t after, std::span<const LinkId> to, Effects& fx);
  void send_snapshot(std::uint64_t lsn, std::span<const LinkId> to, Effects& fx) const;

  const VoterContext& context_;
  const OrderLog& log_;
  const VoterSlots& slots_;
  const EpochState& epoch_;
  ProgressTracker& progress_;
  const Committer& committer_;
  const StatusExchange& status_;

  EntryWriter writer_;
  bool must_announce_ = false;
  Time next_outsider_from_{};
};

}  // namespace boato::sequencer
