// SPDX-License-Identifier: Apache-2.0
// Keeps this peer's roster entries current, and passes roster changes to multicast and the directory.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/delivery/absence_watch.hpp"
#include "overlay/core/delivery/delivery_pipeline.hpp"
#include "overlay/core/topics/pattern_members.hpp"
#include "overlay/roster/record_pool.hpp"

#include <cstdint>
#include <string_view>

namespace boato {

class Predicate;
struct OwnEntry;
struct RosterChange;

class FilterSummary;

class RosterDriver {
 public:
  RosterDriver(PeerContext& peer, TopicTable& topics, DeliveryPipeline& delivery, AbsenceWatch& absences)
      : peer_{peer}, topics_{topics}, delivery_{delivery}, absences_{absences} {}

  [[nodiscard]] OwnEntry own_entry(const TopicState& topic) const;
  void join(Time now, TopicState& topic);
  // The patterns that this peer's pattern entry lists.
  void set_patterns(std::vector<std::string> patterns) { pattern_members_.set_patterns(std::move(patterns)); }
  // The directory has verified a topic's contacts. While the result exists, no roster verifies them again.
  [[nodiscard]] std::vector<RecordRef> keep_verified_contacts(Time now, const TopicRecord& record) const;
  // A pattern member that begins to publish, or to serve leaves, gets an entry for this topic alone.
  void list_if_source(Time now, TopicState& topic);
  // Leaves the roster and the multicast mesh of a started topic.
  void leave(Time now, TopicState& topic);
  // A guest that only publishes stays outside the roster. This finds a member that forwards its events.
  void find_entry(Time now, TopicState& topic);
  // The entry has declined a batch. The guest joins the roster, and sends to the receivers itself.
  void give_up_entry(Time now, TopicState& topic);

  // Sets the interest of the first subscriber. The roster learns it when the topic is joined or updated.
  static void reset_interest(TopicState& topic, const Predicate& wanted);
  // A wider interest is announced at once, a narrower one after CoreConfig::narrow_after.
  Result<void, Errc> set_interest(Time now, TopicTag tag, std::string_view predicate);
  Result<void, Errc> set_interest(Time now, TopicTag tag, const FilterSummary& summary,
                                  std::string_view added);
  // Why this peer gets every event of the topic, whatever its filter is. Empty: it does not.
  [[nodiscard]] std::string obstacle_to_routing(const TopicState& topic) const;
  // Signs a new entry, and sends it to the members and to this peer's leaves.
  void renew_own_entry(Time now, TopicState& topic);
  void announce_interest(Time now, TopicState& topic);
  // Signs a new entry if the present one is outdated.
  void announce_role(Time now, TopicState& topic);
  // Attributes are announced at most once in CoreConfig::attributes_every.
  void on_attributes_changed(Time now);
  void announce_pending_attributes(Time now);
  // Signs this peer's entries again, also those that the directory holds as contacts.
  void on_addresses_changed(Time now);
  void announce_contact(Time now, const TopicState& topic);

  // Call these after anything that may have changed the roster or the mesh.
  void apply_roster_changes(Time now, TopicState& topic);
  void apply_mesh_changes(Time now, TopicState& topic);
  // These bar the members that may not subscribe: after a change of the access rules, and once a second.
  void follow_grants(Time now);
  void sweep_grants(Time now);

 private:
  bool apply_grant(Time now, TopicState& topic, const PeerId& id) const;
  void on_member_updated(Time now, TopicState& topic, const PeerId& id);
  void on_roster_ready(Time now, TopicState& topic, LinkId welcomed_by);
  void replace_lost_contacts(Time now, const TopicState& topic);
  [[nodiscard]] bool may_join_by_pattern(const TopicState& topic, const TopicRecord& record) const;
  void follow_pattern_members(Time now, TopicState& topic, std::span<const RosterChange> changes);

  PeerContext& peer_;
  TopicTable& topics_;
  DeliveryPipeline& delivery_;
  AbsenceWatch& absences_;
  PatternMembers pattern_members_{peer_, topics_};
  bool attributes_pending_ = false;
  Time attributes_announced_{};
  // The highest version of a goodbye. A topic that is reopened in the same instant must exceed it.
  std::uint64_t left_version_ = 0;
  std::uint64_t grants_revision_ = 0;
};

}  // namespace boato
