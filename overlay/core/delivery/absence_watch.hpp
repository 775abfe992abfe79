// SPDX-License-Identifier: Apache-2.0
// Tells subscribers when they may have missed events whose IDs no peer can name any more.
// Repair needs a member that knows a stream. That fails if all members that saw the stream have ended while
// this peer was out of touch with them, or if the absence has outlasted the retention.
#pragma once

#include "overlay/core/delivery/member_traces.hpp"
#include "overlay/core/delivery/witness_exchange.hpp"
#include "overlay/core/replicas/replica_manager.hpp"
#include "overlay/roster/member.hpp"
#include "overlay/stream/stream_key.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace boato {

class AbsenceWatch {
 public:
  AbsenceWatch(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas)
      : peer_{peer}, topics_{topics}, replicas_{replicas} {}

  // Call it before the peer handles anything, with the time of its last step.
  void on_step(Time now, Time last_step);
  // No member has welcomed this peer, so another one may publish without knowing of it.
  void on_joined_alone(Time now, const TopicState& topic);
  // A pattern subscription is owed all events of this topic, and has only now learned of it.
  void on_matched(Time now, const TopicState& topic, Time since);
  // The peer has neither answered nor refused, so it may run behind a partition.
  enum class Silence : std::uint8_t { of_link, of_dial };
  void on_silent(Time now, const PeerId& peer, Silence silence);
  // The member has gone while this leaf had no parent.
  void on_gone_meanwhile(const TopicState& topic, const MemberRecord& member);
  // The parent of this leaf may have missed events since then.
  void on_parent_absent(Time now, const TopicState& topic, Time since);
  // The overlay may have forgotten publishers that came and went since then, without this peer's notice.
  enum class Traces : std::uint8_t { of_implicit_topics, all };
  void on_traces_lost(Time now, Time since, Traces traces);
  void on(Time now, const LinkInfo& from, const wire::WitnessQuery& query);
  void on(const LinkInfo&, const wire::WitnessAnswer& answer) { witnesses_.on(answer); }
  [[nodiscard]] MemberTraces& traces() { return traces_; }
  // Call it every second.
  void sweep(Time now);

 private:
  // A member that this peer has lost touch with.
  struct Lost {
    StreamKey process;
    bool takes_all = false;  // it receives every event, so it can repair them
  };
  enum class Cause : std::uint8_t {
    silence,  // some members did not answer
    own,      // this peer was suspended or cut off, so it has missed the changes of the roster too
    alone,    // this peer has joined without an answer
    late,     // this peer has joined late, so its roster has only hearsay of former members
  };
  struct Absence {
    Time since{};
    Time judge_at = never;
    Cause cause = Cause::silence;
    std::vector<Lost> lost{};
    std::set<StreamKey> known{};   // the members that the topic's record had named before
    bool may_lack_traces = false;  // The record may no longer name every member of that time.
    bool is_told_by_parent = false;
    bool began_late = false;  // It began with the cause `late`, which an outage may have replaced.
  };
  enum class Fate : std::uint8_t { unknown, returned, ended };

  [[nodiscard]] Absence& absence_in(const TopicState& topic, Time since);
  // `may_witness`: the member was lost together with the others, so it may have had all their events.
  void note_lost(Absence& absence, const MemberRecord& member, bool may_witness) const;
  // True: a roster still lists the peer, so a failed dial does not count there yet.
  bool note_silent_peer(Time at, const PeerId& peer, Silence silence);
  void review_undialled(Time now);
  void note_silent_members(Time since);
  void begin_own_absence(Time since);
  void note_return(Time now, Time absent_since);
  void end_own_absence(Time now);
  [[nodiscard]] Fate fate_of(const TopicState& topic, const Absence& absence, const Lost& lost) const;
  [[nodiscard]] bool has_lost(const TopicState& topic, const Absence& absence, Fate fate) const;
  // The returned members that receive every event.
  [[nodiscard]] std::vector<PeerId> possible_witnesses(const TopicState& topic, const Absence& absence) const;
  [[nodiscard]] bool has_kept_record(const TopicState& topic, const Absence& absence) const;
  [[nodiscard]] std::vector<StreamKey> unseen_members(const TopicState& topic, const Absence& absence) const;
  [[nodiscard]] bool is_beyond_repair(const TopicState& topic, const Absence& absence) const;
  // Empty while the answer of a witness is awaited.
  [[nodiscard]] std::optional<bool> may_have_missed(Time now, const TopicState& topic,
                                                    const Absence& absence);
  // Returns true when the absence is settled.
  bool judge(Time now, const TopicState& topic, Absence& absence);
  void review_traces(Time now);
  void watch_crowded_topics(Time now);
  void give_gap(Time now, const TopicState& topic, Time since);
  void tell_patterns(Time now, Time since);
  void tell_leaves(Time now, const TopicState& topic, Time since);
  void report(TopicTag topic, Time since);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  std::map<TopicTag, Absence> absences_;
  MemberTraces traces_{peer_};
  WitnessExchange witnesses_{peer_};
  // The former members whose end has been judged, while the roster remembers them.
  std::set<std::pair<TopicTag, StreamKey>> judged_;
  std::map<PeerId, Time> undialled_;  // the listed members whose last dial had no answer
  Time review_at_{};
  Time patterns_told_at_ = never;
  Time away_since_ = never;
  Time accompanied_at_ = never;  // The peer last had a neighbour then.
  bool is_alone_ = false;
  Time returned_at_ = never, last_absence_ = never;  // the end and the start of the last absence of any kind
  std::set<TopicTag> crowded_;                       // the topics that were found crowded since then
};

}  // namespace boato
