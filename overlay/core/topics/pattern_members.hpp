// SPDX-License-Identifier: Apache-2.0
// The pattern entries that a pattern subscriber carries from topic to topic: its own, and those that it has
// met in the rosters of its matched topics. A new implicit topic begins with them as its roster.
//
// The table is only a guess. Each topic's roster corrects it by its usual comparisons and accusations.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/roster/record_pool.hpp"

#include <map>
#include <string>
#include <vector>

namespace boato {

class Roster;

class PatternMembers {
 public:
  PatternMembers(PeerContext& peer, const TopicTable& topics) : peer_{peer}, topics_{topics} {}

  void set_patterns(std::vector<std::string> patterns);
  // The pattern entries for a topic that is being joined, with this peer's own first. The result is empty if
  // that entry does not cover the topic.
  [[nodiscard]] std::vector<RecordRef> take_cohort(Time now, const TopicState& topic);
  // Call this for each member of a matched topic that is new, has changed or has left.
  void on_member(Time now, const TopicState& topic, const PeerId& id);

 private:
  struct Known {
    RecordRef entry;
    TopicTag seen_in;        // The entry counts while this topic lists its issuer.
    Time barred_until = {};  // Its issuer has left a topic, or has failed.
  };

  void renew_own(Time now);
  [[nodiscard]] const Roster* roster_listing(const Known& known) const;

  PeerContext& peer_;
  const TopicTable& topics_;
  std::vector<std::string> patterns_;
  RecordRef own_;
  Time own_signed_at_{};
  std::map<PeerId, Known> known_;
};

}  // namespace boato
