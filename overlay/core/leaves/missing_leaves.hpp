// SPDX-License-Identifier: Apache-2.0
// Accuses the leaves that have no parent. A living leaf first gets the time to attach again.
#pragma once

#include "overlay/core/topics/roster_driver.hpp"

#include <map>
#include <utility>

namespace boato {

class MissingLeaves {
 public:
  MissingLeaves(PeerContext& peer, TopicTable& topics, RosterDriver& rosters)
      : peer_{peer}, topics_{topics}, rosters_{rosters} {}

  // This peer has served a leaf in the topic over the link.
  void on_link_down(Time now, const TopicState& topic, const LinkInfo& link, CloseReason why);
  void sweep(Time now);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const { return verdicts_at_; }

 private:
  struct Awaited {
    EntryVersion entry;
    Time until{};
  };

  void give_verdict(Time now, TopicTag tag, const PeerId& leaf, EntryVersion entry);
  [[nodiscard]] Time accusable_from(const TopicState& topic, const MemberRecord& leaf) const;
  void accuse_orphans(Time now, const TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  RosterDriver& rosters_;
  std::map<std::pair<TopicTag, PeerId>, Awaited> awaited_;
  Time verdicts_at_ = never;
  Time orphans_at_{};
};

}  // namespace boato
