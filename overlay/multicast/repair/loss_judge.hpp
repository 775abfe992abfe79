// SPDX-License-Identifier: Apache-2.0
// Decides that events of a reliable topic are lost. Repair, the delivery queues and the history readers ask
// it.
//
// It requests missing events from every peer that may hold them. They are lost when these peers deny them:
//   without replicas     every member that has not ended
//   replicas in memory   every replica that has not ended, and the publisher
//   replicas on disk     intact replicas that intersect every quorum, and the publisher
// If no event of a stream has arrived, the members that have claimed its events must deny them too.
// The retention replaces the denial of an unreachable peer. A replica and a history reader always need the
// denials of the disks. All peers must deny twice, because an event can move from a peer that is asked later
// to one that was asked earlier.
//
// A caller repeats its question until it gets a verdict. An inquiry ends when nobody asks about it.
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/repair/possible_holders.hpp"
#include "overlay/stream/have_codec.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

namespace boato {

class LossJudge {
 public:
  // The missing events up to `upto` will not come. 0: they still may.
  struct Verdict {
    Seq upto{};
    bool expired = false;  // A replica has evicted them.
  };
  // What this peer's part in the replication says about its own denials.
  struct OwnState {
    bool is_intact = true;        // As a replica, it has caught up with its configuration.
    std::uint64_t unsettled = 0;  // It still sends so many of its newest events to the replicas.
  };

  explicit LossJudge(const MulticastContext& context) : context_{context}, holders_{context} {}
  void set_own_state(std::function<OwnState()> read) { own_state_ = std::move(read); }

  // --- Questions.

  // About the holes of a stream. The caller must skip the lost events.
  // `claimants` have said that they have events of a stream that this peer knows only by its tag.
  [[nodiscard]] Verdict judge_holes(Time now, StreamTag stream, Seq upto,
                                    std::span<const PeerId> claimants = {});
  // About a cause, and the missing events before it. The cause may be forged.
  [[nodiscard]] bool is_cause_lost(Time now, StreamTag stream, Seq cause);
  // About events that this peer wants from the replicas, whether or not it has received them before.
  [[nodiscard]] Seq judge_stored(Time now, StreamTag stream, SeqRange events);
  // About the holes of this replica's store within a range. The publisher must deny their events even if
  // they have numbers.
  [[nodiscard]] Seq judge_unstored(Time now, StreamTag stream, SeqRange events);
  // The replicas have named their frontiers since the first question with this `occasion`.
  [[nodiscard]] bool knows_frontiers(Time now, std::uint64_t occasion);
  // Whether another peer may take this one's lack of the events as evidence.
  [[nodiscard]] bool may_deny(Time now, StreamTag stream, Seq last) const;
  // This peer knows that the publisher may still send the events. It neither denies them nor abstains.
  [[nodiscard]] bool awaits_publisher(Time now, StreamTag stream, Seq last) const;
  // A leaf does not know the other leaves. It gets no denial while this peer waits for such a publisher.
  [[nodiscard]] bool awaits_leaf(StreamTag stream, Seq last) const;
  [[nodiscard]] bool is_disk_replica() const {
    return context_.kept && context_.on_disk && context_.replicas->has(context_.self.id);
  }
  [[nodiscard]] bool is_intact() const { return !own_state_ || own_state_().is_intact; }
  // The unreachable peers for which a verdict waits.
  [[nodiscard]] const std::vector<PeerId>& awaited() const { return awaited_; }

  // --- Evidence.

  void on_denied(Time now, const PeerId& peer, const HaveEntry& entry);
  void on_abstained(Time now, const LinkInfo& from, StreamTag stream, Effects& fx);
  // A replica, or the publisher in a topic without replicas, has evicted the events up to here.
  void on_evicted(Time now, StreamTag stream, Seq upto);
  // A quorum has held these events, so their publisher no longer sends them.
  void on_committed(StreamTag stream, Seq upto);
  void on_frontiers_named(Time now, const PeerId& replica);
  [[nodiscard]] PossibleHolders& holders() { return holders_; }
  [[nodiscard]] const PossibleHolders& holders() const { return holders_; }

  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

 private:
  enum class Kind : std::uint8_t { holes, cause, stored, unstored, frontiers };
  struct Subject {
    StreamTag stream;
    Kind kind{};
    Seq at{};  // The cause, the first stored event, or the occasion.
    auto operator<=>(const Subject&) const = default;
    [[nodiscard]] bool is_repair() const { return kind == Kind::holes || kind == Kind::cause; }
  };
  struct Answer {
    Seq denied{};  // The peer has none of the missing events up to here.
    Time ask_at{};
    std::uint8_t unanswered = 0;
    bool has_abstained = false;
  };
  struct Inquiry {
    Subject subject;
    Seq upto;
    Time since{};
    Time progress_at{};  // When `first` last changed.
    Seq first{};         // The lowest missing event without a verdict.
    Seq lost{}, evicted{}, committed{};
    bool confirms = false;  // The second round has begun.
    Duration unasked{};     // No caller has asked for so long while this process ran.
    std::optional<std::optional<StreamKey>> publisher{};  // The result of the lookup, if one has run.
    std::map<PeerId, Answer> answers{};
    std::vector<PeerId> claimants{};

    [[nodiscard]] bool has_abstained(const PeerId& peer) const {
      const auto answer = answers.find(peer);
      return answer != answers.end() && answer->second.has_abstained;
    }
  };
  // What one deadline sends.
  struct Requests {
    std::map<LinkId, std::vector<HaveEntry>> pulls;
    std::set<PeerId> dials, awaited;
  };

  // Null: there is no room for another inquiry.
  Inquiry* open(Time now, const Subject& subject, Seq upto);
  // The missing events above `after`, as far as one request can name them.
  [[nodiscard]] HaveEntry missing(const Inquiry& inquiry, Seq after) const;
  [[nodiscard]] std::vector<PeerId> required_peers(Time now, Inquiry& inquiry) const;
  [[nodiscard]] bool may_know_publisher(const Inquiry& inquiry, const PeerId& replica) const;
  [[nodiscard]] bool awaits_unknown_publisher(Time now, StreamTag stream, Seq last) const;
  [[nodiscard]] Seq denied_by_disks(const Inquiry& inquiry) const;
  [[nodiscard]] bool is_denied_by(const PeerId& publisher, StreamTag stream, Seq last) const;
  void advance(Time now, Inquiry& inquiry, Requests& requests, Effects& fx);
  void hurry_next_hole(const Subject& judged);
  void ask(Time now, Inquiry& inquiry, std::vector<PeerId> peers, Requests& requests, Effects& fx);
  void send(Time now, const Requests& requests, Effects& fx);
  [[nodiscard]] auto inquiries_of(StreamTag stream) {
    return std::ranges::subrange{inquiries_.lower_bound({stream}),
                                 inquiries_.upper_bound({stream, Kind::frontiers, Seq{UINT64_MAX}})};
  }

  const MulticastContext& context_;
  PossibleHolders holders_;
  std::function<OwnState()> own_state_;
  std::map<Subject, Inquiry> inquiries_;
  std::set<StreamTag> searched_;  // These streams have ended, and anti-entropy has had its time for them.
  std::vector<PeerId> awaited_;
  Time due_ = never, opened_at_ = never, looked_at_{}, dial_at_{};
  std::size_t dials_ = 0;
};

}  // namespace boato
