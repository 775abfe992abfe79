// SPDX-License-Identifier: Apache-2.0
// Changes the configuration. The leader appends a `seats` entry to raise the generation, to give a voter that
// has lost its state its slot back, or to replace voters. Every voter applies a configuration as soon as the
// entry is in its log.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/sequencer/committer.hpp"
#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/progress_tracker.hpp"
#include "overlay/sequencer/voter_slots.hpp"

#include <cstdint>
#include <optional>

namespace boato::sequencer {

class ConfigChanger {
 public:
  ConfigChanger(const SequencerConfig& config, Rng& rng, OrderLog& log, VoterTimer& timer, VoterSlots& slots,
                EpochState& epoch, ProgressTracker& progress, const Committer& committer)
      : config_{config},
        rng_{rng},
        log_{log},
        timer_{timer},
        slots_{slots},
        epoch_{epoch},
        progress_{progress},
        committer_{committer} {}

  // Applies the log's configurations to the slots, the progress and the role. It must follow every change of
  // the log that can add or remove a configuration.
  void apply();
  // Drops an expired proposal. As leader, appends the next change that is ready.
  void advance(Time now);
  // A proposal is open, or a reachable voter has lost its state and waits for its slot.
  [[nodiscard]] bool is_change_pending() const;
  // Members know this generation and ignore lower ones.
  void on_known_generation(std::uint64_t generation);

  // Returns whether the leader should hold back new entries, so that a voter can catch up and get its slot.
  [[nodiscard]] bool pause_for_catch_up(Time now);

  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now);

 private:
  [[nodiscard]] std::optional<Seats> with_higher_generation(const Seats& present);
  [[nodiscard]] std::optional<Seats> with_new_incarnation(const Seats& present) const;
  [[nodiscard]] std::optional<Seats> with_proposed_voters(Time now, const Seats& present);
  [[nodiscard]] bool has_run_steadily(Time now);
  [[nodiscard]] bool waits_for_slot(Slot slot) const;

  const SequencerConfig& config_;
  Rng& rng_;
  OrderLog& log_;
  VoterTimer& timer_;
  VoterSlots& slots_;
  EpochState& epoch_;
  ProgressTracker& progress_;
  const Committer& committer_;

  std::uint64_t known_generation_ = 0;  // The highest generation among the members.
  // These belong to has_run_steadily().
  Time checked_at_{};
  Time running_since_{};
  Time check_again_at_ = never;
  // These belong to pause_for_catch_up().
  Time paused_until_ = never;
  Time next_pause_from_{};
};

}  // namespace boato::sequencer
