// SPDX-License-Identifier: Apache-2.0
// Starts a new epoch with this voter as its first leader. VoteGranter is the answering side.
//   pre-vote (Canvass, Canvassed) -> vote (Prepare, Promise) -> the epoch's first entry
#pragma once

#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/config_changer.hpp"
#include "overlay/sequencer/leader_monitor.hpp"
#include "overlay/sequencer/leadership_token.hpp"
#include "overlay/sequencer/log_fetcher.hpp"
#include "overlay/sequencer/voter_journal.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>

namespace boato::sequencer {

class Election {
 public:
  Election(const VoterContext& context, OrderLog& log, VoterTimer& timer, VoterSlots& slots,
           EpochState& epoch, ProgressTracker& progress, LeaderMonitor& monitor, const Committer& committer,
           VoterJournal& journal, ConfigChanger& changer, LogFetcher& fetcher, LeadershipToken& token)
      : context_{context},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        monitor_{monitor},
        committer_{committer},
        journal_{journal},
        changer_{changer},
        fetcher_{fetcher},
        token_{token} {}

  [[nodiscard]] bool is_eligible() const;
  // The incarnations of the first voters when the topic was created, in the order of their slots.
  void set_founders(std::span<const Incarnation> founders) {
    founders_.assign(founders.begin(), founders.end());
  }
  // Starts a pre-vote, if this voter is eligible.
  void campaign(Time now, Effects& fx);
  void on_pre_vote(Time now, Slot from, const wire::Canvassed& answer, Effects& fx);
  void on_vote(Time now, Slot from, const wire::Promise& answer, Effects& fx);
  // A candidate's own vote counts once its promise is durable.
  void count_own_vote(Time now);
  // Repeats the open request to the voters that have not granted it.
  void repeat_requests(Effects& fx) const;

  // All voters except the `lost` ones granted the last pre-vote, but too few of them remember the log.
  [[nodiscard]] bool is_deadlocked(std::span<const PeerId> lost) const;
  // If a recovery names this voter as the survivor, starts an epoch without votes and returns true.
  bool take_over_as_survivor(Time now);

  [[nodiscard]] Time next_deadline() const { return epoch_.is_campaigning() ? ballot_.expires : never; }
  void on_deadline(Time now);

 private:
  [[nodiscard]] bool has_quorum_of_founders() const;
  // Holds for each slot the incarnation that has granted its vote.
  using Votes = std::array<std::optional<Incarnation>, places_max>;
  struct Ballot {
    Votes votes{};
    std::array<std::optional<std::uint64_t>, places_max> matches{};  // They share this log up to here.
    Time expires{};
  };
  struct FailedPreVote {
    Votes votes{};
    std::uint64_t progress_count = 0;  // Any progress makes the votes obsolete.
  };
  enum class Outcome : std::uint8_t { open, won, creates_log };

  [[nodiscard]] Outcome tally() const;
  void request_votes(Time now, Effects& fx);
  bool lead_if_elected(Time now);
  void begin_generation(const Seats& seats);
  [[nodiscard]] Seats configuration_of_new_log() const;
  [[nodiscard]] bool has_lost_entries(Slot slot, const wire::Promise& answer) const;
  void drop_entries_without_payload();
  [[nodiscard]] wire::Canvass pre_vote_request() const { return {context_.topic, attempt_, log_.position()}; }
  [[nodiscard]] wire::Prepare vote_request() const {
    return {context_.topic, epoch_.promised(), log_.position()};
  }

  const VoterContext& context_;
  OrderLog& log_;
  VoterTimer& timer_;
  VoterSlots& slots_;
  EpochState& epoch_;
  ProgressTracker& progress_;
  LeaderMonitor& monitor_;
  const Committer& committer_;
  VoterJournal& journal_;
  ConfigChanger& changer_;
  LogFetcher& fetcher_;
  LeadershipToken& token_;

  Ballot ballot_;              // It is valid in the roles `pre_candidate` and `candidate`.
  std::uint64_t attempt_ = 0;  // Identifies the latest pre-vote.
  FailedPreVote failed_;
  std::vector<Incarnation> founders_;
};

}  // namespace boato::sequencer
