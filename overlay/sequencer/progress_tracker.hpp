// SPDX-License-Identifier: Apache-2.0
// Records for each slot what its voter has reported and what it was sent. Unlike in Raft, every voter tracks
// all others, so a new leader needs no handover and a follower can compute the commit position.
#pragma once

#include "overlay/sequencer/epoch_state.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/voter_slots.hpp"

#include <array>
#include <cstdint>

namespace boato::sequencer {

struct VoterProgress {
  Incarnation incarnation;   // Identifies the voter's state.
  Incarnation process;       // The incarnation at the other end of its link.
  OrderEpoch epoch;          // Its latest promise.
  std::uint64_t match = 0;   // It has acknowledged the entries up to here in that epoch.
  std::uint64_t commit = 0;  // The highest commit position that it has reported.
  Time heard_at{};
  bool is_unconfirmed = false;  // It has restarted, and has not yet reported what it remembers.

  std::uint64_t sent = 0;      // The entries up to here are on their way.
  std::uint64_t snapshot = 0;  // The position of the last snapshot that it was sent.
  bool wants_entries = false;
  bool wants_status = false;
  bool has_status = false;  // Entries have carried this voter's status to it during the present flush.
};

class ProgressTracker {
 public:
  enum class Report : std::uint8_t { stale, same_incarnation, new_incarnation };

  ProgressTracker(const OrderLog& log, const VoterSlots& slots, const EpochState& epoch)
      : log_{log}, slots_{slots}, epoch_{epoch} {}

  [[nodiscard]] const VoterProgress& operator[](Slot slot) const { return voters_[slot]; }

  // The voter holds all committed entries with their payload.
  [[nodiscard]] bool has_committed_entries(Slot slot) const;
  // The voter also holds the uncommitted entries, so it can stand in for any other voter.
  [[nodiscard]] bool has_all_entries(Slot slot) const;
  // The last position that a quorum of `configuration` has acknowledged in the promised epoch.
  [[nodiscard]] std::uint64_t quorum_match(const Seats& configuration) const;
  // A linked voter has entries that this one lacks.
  [[nodiscard]] bool is_any_ahead() const;
  // A linked voter lacks entries that this one has.
  [[nodiscard]] bool is_any_behind() const;
  // A linked voter has promised a later epoch, so it will never acknowledge anything in this one.
  [[nodiscard]] bool is_any_in_later_epoch() const;
  // The linked voter with the most recent log. Without links, this voter's own slot.
  [[nodiscard]] Slot most_advanced() const;

  Report on_status(Time now, Slot slot, const wire::VoterState& status);
  void update_own_match(std::uint64_t match);
  void update_own_incarnation() { voters_[slots_.own()].incarnation = slots_.incarnation(); }
  // Forgets the log lengths of the voters that were last heard before `time`.
  void forget_matches_before(Time time);
  // Returns whether the link leads to a new process.
  bool on_link_up(Slot slot, Incarnation process);
  void on_link_down(Slot slot) { voters_[slot].wants_entries = voters_[slot].wants_status = false; }
  void on_reassigned(const Reassignment& change);

  void on_entries_requested(Slot slot, std::uint64_t after);
  void on_entries_sent(Slot slot, std::uint64_t upto);
  void on_snapshot_sent(Slot slot, std::uint64_t lsn);
  // A snapshot may have been lost, so each voter may be sent one again.
  void forget_snapshots();
  void set_sent(Slot slot, std::uint64_t lsn) { voters_[slot].sent = lsn; }
  void on_status_requested(Slot slot) { voters_[slot].wants_status = true; }
  // Returns whether the voter needs a status message at the end of this flush, and clears its request.
  [[nodiscard]] bool take_status_due(Slot slot, bool has_news);

 private:
  template <class Predicate>
  [[nodiscard]] bool is_any_linked(Predicate predicate) const;

  const OrderLog& log_;
  const VoterSlots& slots_;
  const EpochState& epoch_;

  // The element at no_slot describes this voter while it has no slot.
  std::array<VoterProgress, places_max + 1> voters_{};
};

}  // namespace boato::sequencer
