// SPDX-License-Identifier: Apache-2.0
// Uses and transfers the leadership token. Its holder assigns sequence numbers (rule A3), and may grant the
// token to another voter without an election (rules A5 and A6).
#pragma once

#include "overlay/sequencer/config_changer.hpp"
#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/log_fetcher.hpp"
#include "overlay/sequencer/log_sender.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace boato::sequencer {

class LeadershipToken {
 public:
  LeadershipToken(const VoterContext& context, OrderLog& log, VoterTimer& timer, const VoterSlots& slots,
                  EpochState& epoch, const ProgressTracker& progress, LeaderMonitor& monitor,
                  ConfigChanger& changer, LogFetcher& fetcher, LogSender& sender)
      : context_{context},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        monitor_{monitor},
        changer_{changer},
        fetcher_{fetcher},
        sender_{sender} {}

  // Makes this voter the leader with token `number` of the promised epoch.
  void acquire(Time now, std::uint64_t number);
  // The owner has begun to write these events. The next assign_numbers() may number them, and forgets them.
  void offer(const StreamKey& stream, SeqRange events, std::span<const wire::Condition> conditions);
  // As leader, appends entries for the events that have none.
  void assign_numbers(Time now);
  // As leader, grants the token to another voter if SequencerConfig::rotation calls for it.
  void rotate(Time now, Effects& fx);
  void on_grant(Time now, Slot from, const wire::GrantTurn& grant, Effects& fx);

  // A voter that cannot store payload could number nothing, so it resigns and remains a follower.
  void set_can_store(bool value);
  [[nodiscard]] bool can_store() const { return can_store_; }

  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now, Effects& fx);

 private:
  // What the leader has numbered since it last considered a rotation.
  struct Load {
    Time since{};
    std::uint64_t events = 0;
    std::array<std::uint64_t, places_max> published{};  // The events that each voter has published itself.
  };
  struct Transfer {
    wire::GrantTurn grant;
    Slot to = 0;
    Time resend_at{};
    Time expires{};
  };

  void number_offers(std::span<const Entry> offers);
  [[nodiscard]] std::optional<Slot> choose_successor(const Seats& configuration) const;
  void transfer(Time now, Slot to, Effects& fx);

  const VoterContext& context_;
  OrderLog& log_;
  VoterTimer& timer_;
  const VoterSlots& slots_;
  EpochState& epoch_;
  const ProgressTracker& progress_;
  LeaderMonitor& monitor_;
  ConfigChanger& changer_;
  LogFetcher& fetcher_;
  LogSender& sender_;

  Load load_;          // It is valid in the role `leader`.
  Transfer transfer_;  // It is valid in the role `transferring`.
  std::vector<Entry> offers_;
  bool can_store_ = true;
};

}  // namespace boato::sequencer
