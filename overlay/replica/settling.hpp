// SPDX-License-Identifier: Apache-2.0
// A publisher's own events of one topic until replicas hold them. It counts what each replica says itself
// (HELD) and tells how many hold what; it keeps the bytes of what no quorum holds and pushes them again over
// the direct link, so a replica that the tree did not reach, or whose disk was full, gets them all the same.
// Bounded by bytes: beyond has_room() publishing waits, nothing is let go. Rule: only voters count, each
// once, only up to what it said, and only while the link lives over which it said so: who comes back may have
// come back without its disk.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/stream/range_set.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace boato {

class Settling {
 public:
  Settling(const SettlingConfig& config, const wire::ReplicaSet& set, TopicTag tag, const PeerId& self,
           const LinkTable& links)
      : config_{config}, set_{set}, tag_{tag}, self_{self}, links_{links} {}

  // Another founding won, with other replicas: none of them has said anything. What was settled before is
  // theirs to fetch; published() is called again for what the peer still has.
  void restart();
  // The replicas have decided who follows them: what those who stay have said still holds.
  void reseat(const wire::ReplicaSet& former, Effects& fx);
  void published(Time now, Seq first, Seq last, const EventRef& bytes);
  // The replica holds all up to `upto`. Nothing if it is no voter.
  void on_held(const PeerId& replica, Seq upto, Effects& fx);

  // The replicas' log has places for our events up to here.
  void on_decided(Seq upto) { decided_ = std::max(decided_, upto); }

  // The event `first` has a number in this generation of the log.
  void on_generation(Seq first, std::uint64_t generation);

  [[nodiscard]] Seq decided() const { return decided_; }
  // The word of this replica counts no more.
  void on_link_down(const PeerId& peer);

  // The replicas keep the topic in memory: one that has started anew has nothing of what they had decided
  // before, and is told so. What they only held it still has to number.
  void set_in_memory() { in_memory_ = true; }

  // A restarted replica copies the topic from the others. It skips only what an earlier generation has lost.
  void set_copied() { copied_ = true; }

  // Our events up to here were evicted before the topic had replicas. The replicas start after them.
  void start_after(Seq evicted) { abandoned_ = evicted; }

  [[nodiscard]] bool has_room() const { return bytes_ < config_.window_bytes; }
  // Events that no quorum holds.
  [[nodiscard]] std::uint64_t unsettled() const;
  // The replica has not acknowledged this peer's last event.
  [[nodiscard]] bool awaits(const PeerId& replica) const {
    const auto voter = set_.index_of(replica);
    return voter && !own_.empty() && held_[*voter] < own_.back().last;
  }

  // The first unsettled batches with events in this range, up to `bytes_max` or a quarter of `push_bytes`.
  [[nodiscard]] std::vector<EventRef> unsettled_batches(SeqRange events,
                                                        std::optional<std::size_t> bytes_max = {}) const;

  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);
  void check_invariants() const;

 private:
  struct Own {
    Seq first, last;
    EventRef bytes;  // empty: a quorum holds it
    Time pushed{};
  };
  [[nodiscard]] std::uint32_t holders(Seq last) const;
  [[nodiscard]] Seq past() const;
  void send_settled(LinkId to, Seq held, Effects& fx) const;

  const SettlingConfig& config_;
  const wire::ReplicaSet& set_;
  const TopicTag tag_;
  const PeerId self_;
  const LinkTable& links_;
  // By rising number; leaves when all voters hold it. A voter's word covers a beginning of it, so what a
  // quorum holds is a beginning as well.
  Ring<Own> own_;
  std::size_t settled_ = 0;  // of own_
  Seq gone_;                 // when the replicas were others: nobody can bring them more than what lies above
  Seq decided_;              // by their log
  Seq abandoned_;            // see start_after
  std::array<Seq, wire::voters_max> held_{};
  std::array<Seq, wire::voters_max> resent_{};  // The last event of the latest resend.
  std::array<Time, wire::voters_max> resent_at_{};
  std::array<std::uint32_t, wire::voters_max> silent_rounds_{};  // Resends since the last acknowledgement.
  std::size_t bytes_ = 0;
  Time due_ = never;
  std::uint64_t generation_ = 0;  // of the newest number of an own event
  Seq before_generation_;         // the last own event of earlier generations
  bool in_memory_ = false, copied_ = false;
  bool first_ = true;  // nothing was published to these replicas yet
};

}  // namespace boato
