// SPDX-License-Identifier: Apache-2.0
// Owns the classes of one peer, and runs the steps that involve many of them. Only PeerCore uses it.
#pragma once

#include "overlay/core/access/partial_readers.hpp"
#include "overlay/core/delivery/absence_watch.hpp"
#include "overlay/core/directory/directory_follower.hpp"
#include "overlay/core/dispatch/frame_router.hpp"
#include "overlay/core/dispatch/topic_timers.hpp"
#include "overlay/core/links/link_digests.hpp"
#include "overlay/core/links/relay_driver.hpp"
#include "overlay/core/replicas/handover.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/core/topics/idle_streams.hpp"
#include "overlay/multicast/selective/addressee.hpp"

namespace boato {

class CoreParts {
 public:
  CoreParts(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng);

  void begin_step(Time now) { absences.on_step(now, std::exchange(last_begun_, now)); }
  // Ends a handler: passes the changes that it caused from one machine to the next.
  void finish_step(Time now);
  [[nodiscard]] Time last_step() const { return last_step_; }
  // Does the work that waits for the end of the loop iteration.
  void prepare_effects();
  [[nodiscard]] bool has_effects() const;
  void add_link(Time now, const LinkUp& up);
  // False: the link is unknown.
  bool remove_link(Time now, LinkId link, CloseReason why);
  void fail_dial(Time now, const DialWish& dial);
  // Handles what has happened on relayed links, as if the host had reported it.
  void apply_link_events(Time now);
  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now);
  void check_invariants() const;

  // Each object calls only objects that are declared before it.
  PeerContext peer;
  LinkDigests digests;
  RelayDriver relays{peer};
  TopicTable topics{peer};
  ReplicaStorage storage{peer, topics};
  ReplicaManager replicas{peer, topics, storage};
  OrderChannels channels{peer, topics, storage, replicas};
  HistoryReaders readers{peer, topics};
  DeliveryPipeline delivery{peer, topics, storage, readers};
  AbsenceWatch absences{peer, topics, replicas};
  RosterDriver rosters{peer, topics, delivery, absences};
  TopicManager manager{peer, topics, storage, replicas, channels, delivery, absences, rosters};
  ReplicaOpener opener{peer, topics, storage, replicas, channels, manager};
  PublishPath publisher{peer, topics, storage, delivery, manager};
  DiskOutbox outbox{peer, topics, storage, delivery, manager, publisher};
  SequencerDriver sequencers{peer, topics, storage, channels, delivery, publisher};
  Reconfigurator reconfigurator{peer,    topics,   storage, replicas, channels,
                                readers, delivery, rosters, manager,  sequencers};
  DirectoryFollower follower{peer,    topics,  replicas,  channels, opener,
                             rosters, manager, publisher, outbox,   reconfigurator};
  TopicTimers timers{peer, topics, replicas, channels, readers, delivery, rosters, manager, reconfigurator};
  CatchUpSurvey survey{peer, topics};
  Handover handover{peer, topics, replicas.placer(), survey};
  Fleet fleet{peer, topics, replicas, opener, manager, rosters, survey, absences};
  Inspector inspector{peer, topics, rosters, last_step_};
  ViewExchange views{peer, topics, inspector};
  Introductions introductions{peer};
  IdentityWatch identities{peer};
  AddressChecks checks{peer};
  AntiEntropy anti_entropy{peer, topics};
  NameLookup names{peer, fleet.votes()};
  LeaseKeeper leases{peer, topics, manager};
  IdleStreams idle_streams{peer, topics, rosters, manager};
  Uplink uplink{peer, topics, rosters, manager, absences};
  RecordFeed record_feed{peer, names};
  MissingLeaves missing_leaves{peer, topics, rosters};
  Sponsor sponsor{peer, topics, rosters, manager, record_feed, missing_leaves};
  LinkManager links{peer, relays, topics, rosters, absences};
  DirectMessages direct{peer, topics};
  LocalReplicas local_replicas{peer, topics, storage};
  AccessGossip access{peer, topics};
  mutable PartialReaders partial_readers{peer};  // a cache
  FrameRouter router{peer,           topics, storage,     replicas,      readers,    delivery, rosters,
                     reconfigurator, survey, views,       introductions, identities, checks,   anti_entropy,
                     names,          leases, links,       relays,        direct,     access,   fleet,
                     opener,         uplink, record_feed, sponsor,       outbox,     absences};
  Addressee addressee;

 private:
  void pass_on_changes(Time now);

  Time last_step_{}, last_begun_{};
  Time expected_deadline_ = never;  // a much later on_deadline means that the process was suspended
};

}  // namespace boato
