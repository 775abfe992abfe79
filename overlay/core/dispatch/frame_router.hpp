// SPDX-License-Identifier: Apache-2.0
// Decodes frames and passes each message to the machine or class that handles it.
#pragma once

#include "overlay/access/publisher_rates.hpp"
#include "overlay/core/access/access_checks.hpp"
#include "overlay/core/access/access_gossip.hpp"
#include "overlay/core/access/key_exchange.hpp"
#include "overlay/core/consensus/reconfigurator.hpp"
#include "overlay/core/directory/lease_keeper.hpp"
#include "overlay/core/directory/name_lookup.hpp"
#include "overlay/core/dispatch/history_router.hpp"
#include "overlay/core/dispatch/waiting_reads.hpp"
#include "overlay/core/fleet/fleet.hpp"
#include "overlay/core/inspect/view_exchange.hpp"
#include "overlay/core/leaves/sponsor.hpp"
#include "overlay/core/leaves/uplink.hpp"
#include "overlay/core/links/address_checks.hpp"
#include "overlay/core/links/direct_messages.hpp"
#include "overlay/core/links/identity_watch.hpp"
#include "overlay/core/links/link_manager.hpp"
#include "overlay/core/outbox/disk_outbox.hpp"
#include "overlay/core/streams/anti_entropy.hpp"
#include "overlay/core/streams/cache_trimmer.hpp"
#include "overlay/core/streams/cause_keeper.hpp"
#include "overlay/core/streams/stream_refusals.hpp"
#include "overlay/core/streams/stream_retirer.hpp"
#include "overlay/core/topics/number_poller.hpp"
#include "overlay/multicast/repair/waiting_repairs.hpp"
#include "overlay/roster/farewell.hpp"

namespace boato {

class FrameRouter {
 public:
  FrameRouter(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas,
              HistoryReaders& readers, DeliveryPipeline& delivery, RosterDriver& rosters,
              Reconfigurator& reconfigurator, CatchUpSurvey& survey, ViewExchange& views,
              Introductions& introductions, IdentityWatch& identities, AddressChecks& checks,
              AntiEntropy& anti_entropy, NameLookup& names, LeaseKeeper& leases, LinkManager& links,
              RelayDriver& relays, DirectMessages& direct, AccessGossip& access, Fleet& fleet,
              ReplicaOpener& opener, Uplink& uplink, RecordFeed& records, Sponsor& sponsor,
              DiskOutbox& outbox, AbsenceWatch& absences)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        replicas_{replicas},
        delivery_{delivery},
        rosters_{rosters},
        reconfigurator_{reconfigurator},
        survey_{survey},
        views_{views},
        introductions_{introductions},
        identities_{identities},
        checks_{checks},
        anti_entropy_{anti_entropy},
        names_{names},
        leases_{leases},
        links_{links},
        relays_{relays},
        direct_{direct},
        access_{access},
        fleet_{fleet},
        opener_{opener},
        uplink_{uplink},
        records_{records},
        sponsor_{sponsor},
        outbox_{outbox},
        absences_{absences},
        history_{peer, topics, storage, readers},
        farewell_{peer.self, peer.slabs} {}

  // False: the link is unknown.
  bool on_frame(Time now, LinkId id, const Frame& frame);
  // Routes the messages that this peer has sent to itself, such as those of a replica that reads its own
  // store.
  void route_loopback(Time now);
  // Handles one frame that has waited at a leaf for access rules. False: none is ready.
  bool route_gated(Time now);
  // The store has read a part of the list of ended streams, for which requests may wait.
  void on_list_read(Time now, TopicState& topic, const ReadWish& wish, const ReadAnswer& answer);
  // The store has synced a write, for which requests may wait.
  void on_persisted(Time now, PersistNumber write);

  // Only a limited number of repairs is processed in one loop iteration. The others wait here.
  [[nodiscard]] const WaitingRepairs& repairs() const { return repairs_; }
  void process_waiting_repairs(Time now);
  void end_iteration() { repairs_.end_turn(); }
  [[nodiscard]] CacheTrimmer& cache_trimmer() { return cache_trimmer_; }
  [[nodiscard]] CauseKeeper& causes() { return causes_; }
  [[nodiscard]] KeyExchange& key_exchange() { return key_exchange_; }

 private:
  // A frame whose kind has been read. `in` stands before the fields.
  struct Incoming {
    Time now;
    const LinkInfo& from;
    const Frame& frame;
    wire::Cursor in;
    std::uint32_t fields = 0;

    [[nodiscard]] Bytes body() const { return frame.body && !frame.whole ? frame.body.bytes() : in.rest(); }
  };

  void dispatch(wire::Kind kind, Incoming& f);
  // Handles a request that has waited, unless its link has ended.
  void dispatch_late(Time now, const LinkInfo& sender, const Frame& frame);
  template <class M, class Handler>
  void to(Handler& handler, Incoming& f);
  template <class M>
  void to_membership(Incoming& f);
  template <class M>
  void to_directory(Incoming& f);
  template <class M>
  void to_roster(Incoming& f);
  template <class M>
  void to_multicast(Incoming& f);
  template <class M>
  void to_sequencer(Incoming& f);
  template <class M>
  void on_cast(Incoming& f);
  template <class M>
  void on_taken(Incoming& f);
  void on_vouch(Incoming& f);
  void on_ended(Incoming& f);
  void on_past_give(Incoming& f);
  void on_given_batch(const Incoming& f, const wire::PastGive& m, const EventRef& body);
  void on_repair(Time now, const LinkInfo& from, const wire::Repair& message, const EventRef& batch);
  // Checks the publisher's rights and rate.
  [[nodiscard]] bool admit(Time now, const LinkInfo& from, const TopicState& topic, Bytes batch,
                           BatchRoute route);
  void on_batch(Time now, const LinkInfo& from, TopicState& topic, const Arrived* arrived);
  void repeat_farewell(const Incoming& f, TopicTag tag);
  void decline_mesh(const Incoming& f, TopicTag tag);
  void decline_cast(const Incoming& f, TopicTag tag, std::uint64_t number);
  // Counts a drop if it returns null.
  [[nodiscard]] TopicState* find_started(const LinkInfo& from, TopicTag tag);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  DeliveryPipeline& delivery_;
  RosterDriver& rosters_;
  Reconfigurator& reconfigurator_;
  CatchUpSurvey& survey_;
  ViewExchange& views_;
  Introductions& introductions_;
  IdentityWatch& identities_;
  AddressChecks& checks_;
  AntiEntropy& anti_entropy_;
  NameLookup& names_;
  LeaseKeeper& leases_;
  LinkManager& links_;
  RelayDriver& relays_;
  DirectMessages& direct_;
  AccessGossip& access_;
  Fleet& fleet_;
  ReplicaOpener& opener_;
  Uplink& uplink_;
  RecordFeed& records_;
  Sponsor& sponsor_;
  DiskOutbox& outbox_;
  AbsenceWatch& absences_;
  HistoryRouter history_;
  WaitingReads reads_{topics_, storage_.disk_journal()};
  Farewell farewell_;
  WaitingRepairs repairs_;
  PublisherRates rates_{peer_.config.access};
  StreamRetirer retirer_{peer_};
  NumberPoller poller_{peer_, topics_, delivery_, rosters_};
  StreamRefusals refusals_{peer_, topics_};
  CacheTrimmer cache_trimmer_{peer_, topics_};
  CauseKeeper causes_{peer_, topics_};
  KeyExchange key_exchange_{peer_, access_};
};

}  // namespace boato
