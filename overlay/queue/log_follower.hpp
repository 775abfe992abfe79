// SPDX-License-Identifier: Apache-2.0
// Builds a keeper's state from the log. After a hole it searches for a checkpoint, restores it, and has the
// log read again from there. It can also start that search near the end of a long log.
#pragma once

#include "overlay/queue/state.hpp"
#include "overlay/stream/checkpoint_assembler.hpp"

#include <set>

namespace boato::queue {

class LogFollower {
 public:
  // `generation` is the newest one that the peer knows.
  LogFollower(const Settings& settings, std::uint64_t generation)
      : state_{settings}, checked_generation_{generation} {}

  // True: the state has applied the event.
  bool on_event(const LogEvent& event, Changes& changes);
  // The reader has delivered all that was committed when it began.
  void on_live();
  // The log has a new generation, which may lack or replace events that the state has applied.
  void on_generation(std::uint64_t generation);

  // Drops the state, and has the whole log read again.
  void start_over();

  // Before the first reader: search the last events for a checkpoint, and ever more of them, instead of
  // reading all `stored` ones.
  void start_at_end(std::uint64_t events, std::uint64_t stored);
  // Not 0: the new reader must start so many events before the end, instead of at read_from().
  [[nodiscard]] std::uint64_t read_last() const { return tail_events_; }

  // Set when a new reader must start at this number. Events are ignored until on_reading().
  [[nodiscard]] std::optional<std::uint64_t> read_from() const { return read_from_; }
  void on_reading();

  // The state is that of the log's end, as far as this peer knows.
  [[nodiscard]] bool current() const { return live_ && !searching_; }
  // The whole log was read, and no checkpoint covers its last hole.
  [[nodiscard]] bool stuck() const { return live_ && searching_; }
  // The keeper has said in the log, behind that hole, that it has no state either.
  [[nodiscard]] bool is_stuck_too(const PeerId& keeper) const { return stuck_keepers_.contains(keeper); }
  // The first event behind that hole.
  [[nodiscard]] std::uint64_t after_hole() const { return holes_.empty() ? 1 : holes_.back().last + 1; }
  // A hole in which the state needs events. It only has a meaning while the state is current.
  [[nodiscard]] std::optional<Lost> loss();
  [[nodiscard]] std::uint64_t last_seen() const { return seen_; }
  [[nodiscard]] const State& state() const { return state_; }

 private:
  struct Hole {
    std::uint64_t first = 0, last = 0;
  };

  void continue_from(State state);
  void collect(const StreamKey& keeper, const Checkpoint& checkpoint);

  State state_;
  std::optional<std::uint64_t> read_from_ = 1;
  std::uint64_t seen_ = 0;
  std::uint64_t tail_events_ = 0, stored_events_ = 0;
  std::vector<Hole> holes_;  // rising
  std::set<PeerId> stuck_keepers_;
  std::uint64_t checked_generation_;
  LogPlace void_from_;  // events of earlier generations are void from this number on
  bool searching_ = false, live_ = false;
  std::size_t harmless_holes_ = 0;  // the state needs nothing in so many of the first holes
  CheckpointAssembler assembler_;
};

}  // namespace boato::queue
