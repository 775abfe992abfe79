// SPDX-License-Identifier: Apache-2.0
// Owns the classes that keep the node register and act on it, and passes events between them.
#pragma once

#include "overlay/core/fleet/copy_cleaner.hpp"
#include "overlay/core/fleet/majority_check.hpp"
#include "overlay/core/fleet/name_decider.hpp"
#include "overlay/core/fleet/name_voter.hpp"
#include "overlay/core/fleet/node_watch.hpp"
#include "overlay/core/fleet/outage_check.hpp"
#include "overlay/core/fleet/rebalancer.hpp"
#include "overlay/core/fleet/register_changes.hpp"
#include "overlay/core/fleet/stop_guard.hpp"
#include "overlay/core/topics/replica_opener.hpp"
#include "overlay/fleet/saved_fleet.hpp"

namespace boato {

class Fleet {
 public:
  Fleet(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas, ReplicaOpener& opener,
        TopicManager& manager, RosterDriver& rosters, CatchUpSurvey& survey, AbsenceWatch& absences)
      : peer_{peer},
        topics_{topics},
        replicas_{replicas},
        opener_{opener},
        survey_{survey},
        cleaner_{peer, topics, replicas, manager, rosters, survey},
        first_contact_{peer, topics, manager},
        outages_{peer, absences, first_contact_} {}

  void restore(Time now, const SavedFleet& saved);
  [[nodiscard]] SavedFleet saved() const;
  // It rises whenever saved() or the directory's declarations have something new that must be stored.
  [[nodiscard]] std::uint64_t revision() const;
  void on_stored(Time now, std::uint64_t revision);

  void start(Time now, bool has_seeds);
  void on_link_up(Time now, const LinkUp& up, const LinkInfo& link);
  // The link has left the link table.
  void on_link_down(Time now, const LinkInfo& link, CloseReason why);
  void on_dial_failed(Time now, const DialWish& dial);
  void on(Time now, const LinkInfo& from, const wire::NodeDigest& message);
  void on(const LinkInfo& from, const wire::NodePull& message) { gossip_.on(from, message); }
  void on(Time now, const LinkInfo& from, const wire::NodePush& message);
  void on(Time now, const LinkInfo& from, const wire::VoteRequest& message);
  void on(Time now, const LinkInfo& from, const wire::VoteReply& message);
  // Acts on the changes of the register. `source` is the link that has brought them.
  void finish_step(Time now, LinkId source = {});
  void sweep(Time now);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;

  [[nodiscard]] bool is_informed() const { return gossip_.is_informed(); }
  [[nodiscard]] OwnNode& own() { return own_; }
  [[nodiscard]] const OwnNode& own() const { return own_; }
  [[nodiscard]] NodeWatch& watch() { return watch_; }
  [[nodiscard]] RegisterChanges& changes() { return changes_; }
  [[nodiscard]] NameDecider& decider() { return decider_; }
  [[nodiscard]] const NameDecider& decider() const { return decider_; }
  [[nodiscard]] const VoteBook& votes() const { return voter_.book(); }
  [[nodiscard]] StopGuard& stop_guard() { return stop_guard_; }
  [[nodiscard]] OutageCheck& outages() { return outages_; }

 private:
  void apply_changes(Time now, const std::set<PeerId>& changed);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  ReplicaOpener& opener_;
  CatchUpSurvey& survey_;
  RegisterGossip gossip_{peer_};
  OwnNode own_{peer_};
  NodeWatch watch_{peer_};
  MajorityCheck majority_{peer_, watch_};
  RegisterChanges changes_{peer_, own_, gossip_, replicas_.placer()};
  NameVoter voter_{peer_, gossip_};
  NameDecider decider_{peer_, own_, gossip_, replicas_.placer()};
  StopGuard stop_guard_{peer_, topics_, replicas_.placer(), survey_};
  Rebalancer rebalancer_{peer_, topics_, replicas_.placer(), survey_};
  CopyCleaner cleaner_;
  FirstContact first_contact_;
  OutageCheck outages_;
  std::uint64_t stored_revision_ = 0, own_revision_ = 0;
  std::uint64_t own_record_stored_at_ = 0;  // the first revision that has the own record
  std::set<PeerId> storage_nodes_up_;
};

}  // namespace boato
