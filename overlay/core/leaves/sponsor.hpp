// SPDX-License-Identifier: Apache-2.0
// A parent joins the topics of its leaves and keeps their rosters current.
#pragma once

#include "overlay/core/leaves/missing_leaves.hpp"
#include "overlay/core/leaves/record_feed.hpp"
#include "overlay/core/topics/topic_manager.hpp"

#include <set>

namespace boato {

class Sponsor {
 public:
  Sponsor(PeerContext& peer, TopicTable& topics, RosterDriver& rosters, TopicManager& manager,
          RecordFeed& records, MissingLeaves& missing)
      : peer_{peer},
        topics_{topics},
        rosters_{rosters},
        manager_{manager},
        records_{records},
        missing_{missing} {}

  void on(const LinkInfo& from, const wire::LeafHello& message);
  void on(Time now, const LinkInfo& from, const wire::LeafJoin& message, const EventRef& body);
  // A guest takes this peer's acknowledgement for a stored copy. So this peer receives the topic as a parent
  // does, and can repair the guest's events for as long as the retention lasts.
  void hold_for_guest(Time now, TopicState& topic);
  // Call it when a link to a leaf has ended.
  void on_link_down(Time now, const LinkInfo& link, CloseReason why);
  void finish_step(Time now);
  void sweep(Time now);

 private:
  void refuse(Time now, LinkId leaf, const TopicRecord& record);
  void take_on(Time now, TopicState& topic);
  void admit(Time now, TopicState& topic, const LinkInfo& link);
  void attach(TopicState& topic, const LinkInfo& link, const MemberRecord& entry, bool resumes);
  static void detach(TopicState& topic, const PeerId& leaf, Time stay_until);
  void send_former_members(const TopicState& topic, const LinkInfo& leaf);
  void send_roster(const TopicState& topic, LinkId leaf, std::uint8_t wishes);
  void on_member_changed(Time now, TopicState& topic, const PeerId& id);
  // False: this peer is no parent in the topic any more.
  bool review(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  RecordFeed& records_;
  MissingLeaves& missing_;
  std::set<TopicTag> sponsored_;
};

}  // namespace boato
