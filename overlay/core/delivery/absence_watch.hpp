// SPDX-License-Identifier: Apache-2.0
// Tells subscribers when they may have missed events whose IDs no peer can name any more.
// Repair needs a member that knows a stream. That fails if all members that saw the stream have ended while
// this peer was out of touch with them, or if the absence has outlasted the retention.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/roster/member.hpp"
#include "overlay/stream/stream_key.hpp"

#include <map>
#include <set>
#include <vector>

namespace boato {

class AbsenceWatch {
 public:
  AbsenceWatch(PeerContext& peer, const TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // Call it before the peer handles anything, with the time of its last step.
  void on_step(Time now, Time last_step);
  // Call it every second.
  void sweep(Time now);

 private:
  // A member that this peer has lost touch with.
  struct Lost {
    StreamKey process;
    bool takes_all = false;  // it receives every event, so it can repair them
  };
  struct Absence {
    Time since{};
    Time judge_at = never;
    bool own = false;  // this peer was suspended or cut off, so it has missed the changes of the roster too
    std::vector<Lost> lost{};
    std::set<StreamKey> known{};  // the members that the topic's record had named before
  };
  enum class Fate : std::uint8_t { unknown, returned, ended };

  [[nodiscard]] Absence& absence_in(const TopicState& topic, Time since);
  void note_lost(Absence& absence, const MemberRecord& member) const;
  void note_silent_members(Time since);
  void begin_own_absence(Time since);
  void end_own_absence(Time now);
  [[nodiscard]] static Fate fate_of(const TopicState& topic, const Absence& absence, const Lost& lost);
  [[nodiscard]] bool had_unseen_member(const TopicState& topic, const Absence& absence) const;
  // Returns true when the absence is settled.
  bool judge(Time now, const TopicState& topic, Absence& absence);
  void report(TopicTag topic, Time since);

  PeerContext& peer_;
  const TopicTable& topics_;
  std::map<TopicTag, Absence> absences_;
  Time away_since_ = never;
};

}  // namespace boato
