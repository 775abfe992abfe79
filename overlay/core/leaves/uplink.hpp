// SPDX-License-Identifier: Apache-2.0
// A leaf's side of its parent. The parent holds nothing that this class does not state again to the next one.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"
#include "overlay/wire/leaf_messages.hpp"

namespace boato {

class Uplink {
 public:
  Uplink(PeerContext& peer, TopicTable& topics, RosterDriver& rosters, TopicManager& manager,
         AbsenceWatch& absences)
      : peer_{peer}, topics_{topics}, rosters_{rosters}, manager_{manager}, absences_{absences} {}

  // Makes the leaf's only neighbour its parent.
  void on_active_changed(Time now);
  // Tells the parent what the step has changed.
  void finish_step(Time now);
  void sweep(Time now);
  void on(Time now, const LinkInfo& from, const wire::LeafRoster& message, const EventRef& body);
  void on(Time now, const LinkInfo& from, const wire::LeafFormerMembers& message);
  void on(Time now, const LinkInfo& from, const wire::LeafAbsence& message);
  // A leaf learns of the topic's other leaves only after this call. True: waiting adds no member.
  bool knows_all_members(TopicTag tag);

 private:
  [[nodiscard]] static std::uint8_t wishes_of(const TopicState& topic);
  void update(Time now, const TopicState& topic);
  void watch_records(Time now);
  void on_unknown(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  AbsenceWatch& absences_;
  LinkId parent_;
  PeerId parent_id_, former_parent_;
  Time served_at_{};  // A parent was last heard then.
  std::uint64_t seen_edits_ = 0;
  Time prune_at_{};
  bool is_informed_ = false;  // This parent has answered the watches that the leaf brought along.
};

}  // namespace boato
