// SPDX-License-Identifier: Apache-2.0
// One peer of the overlay, without any I/O. Bytes, time and randomness come in as arguments, and effects go
// out through drain(). The host (node/host) runs it on sockets, and the simulator (tools/sim) on virtual
// time. Both call it from one thread only.
//
// PeerCore is a facade: it owns the classes of overlay/core and forwards to them.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/directory/directory_follower.hpp"
#include "overlay/core/dispatch/frame_router.hpp"
#include "overlay/core/dispatch/topic_timers.hpp"
#include "overlay/core/inspect/readiness.hpp"
#include "overlay/core/inspect/vital_signs.hpp"
#include "overlay/core/replicas/local_replicas.hpp"
#include "overlay/core/topics/idle_streams.hpp"
#include "overlay/multicast/selective/addressee.hpp"
#include "overlay/relay/status.hpp"

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

struct LinkSetup;
class RelayDriver;

class PeerCore {
 public:
  // `self`, `slabs` and `records` belong to the caller and must outlive the core.
  PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng);
  ~PeerCore();
  PeerCore(const PeerCore&) = delete;
  PeerCore& operator=(const PeerCore&) = delete;

  // --- Input from the host

  // Passes the contents of the peer's store. Call it before start(). Self must have wire::flag_storage.
  void recover(Time now, std::vector<StoredTopic> stored) { storage_.recover(now, std::move(stored)); }
  // Gives relayed links the network keys and limits of the host's links, and a secret random seed for their
  // handshakes. Without this call they have no network key, and their secrets derive from the identity.
  // `setup` must outlive the core. Its keys may change.
  void secure_relayed_links(const LinkSetup& setup, const Key32& entropy);
  void start(Time now, std::span<const Address> seeds);
  void add_seeds(Time now, std::span<const Address> seeds);  // for names that were resolved after start()
  // Passes what an earlier run stored of directory().declarations() and of its neighbours' addresses. Call it
  // after recover() and before start().
  void remember(Time now, std::span<const std::vector<std::byte>> declarations,
                std::span<const Address> peers);
  void on_link_up(Time now, const LinkUp& up);
  void on_link_down(Time now, LinkId link, CloseReason why);
  void on_dial_failed(Time now, const DialWish& dial);  // none of the addresses answered
  void on_frame(Time now, LinkId link, Flow flow, const Frame& frame);
  // Call it when a link's send queue has changed much. Once per drain is fine.
  void on_backlog(Time now, LinkId link, const LinkBacklog& backlog);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;
  // The store must answer writes in the order of the requests.
  void on_persisted(Time now, const Persisted& answer);
  void on_store_failed(Time now);
  // The batches are in stream order. An empty answer means that the store no longer has them.
  void on_read(Time now, const ReadWish& wish, const ReadAnswer& answer);
  // Leaves all topics and the overlay. The host may close the links after it has drained and flushed them.
  void leave(Time now);

  // Passes all effects to the host and clears them. Effects::drain lists the functions that the host needs.
  template <class Host>
  void drain(Host&& host) {
    prepare_effects();
    peer_.fx.drain(host);
    router_.end_iteration();
  }
  [[nodiscard]] bool has_effects() const;
  // False while relayed links hold frames that the host has not been given yet.
  [[nodiscard]] bool relayed_links_flushed() const;

  // --- Addresses and diagnostics

  void remove_seed(const Address& seed) { peer_.membership.remove_seed(seed); }  // its name has moved
  // Call it after Self's addresses have changed.
  void on_addresses(Time now);
  // A peer of this network has announced itself on the local segment.
  void on_discovered(Time now, const wire::PeerSample& sample);
  [[nodiscard]] const Introductions& introductions() const { return introductions_; }
  [[nodiscard]] IdentityWatch& identities() { return identities_; }
  [[nodiscard]] AddressChecks& address_checks() { return checks_; }
  [[nodiscard]] std::vector<UnreachableMember> unreachable(Time now) const {
    return unreachable_members(now, peer_, topics_);
  }

  // --- Access control

  // Merges a signed rule, and spreads it if it is new.
  AccessTable::Merge add_rule(Bytes statement) { return access_.add(statement); }
  [[nodiscard]] const AccessTable& access() const { return peer_.access; }
  // For batches that arrive outside the topic's multicast.
  [[nodiscard]] bool may_publish(const TopicRecord& topic, const wire::BatchView& batch) const {
    return boato::may_publish(last_step_, peer_, topic, batch);
  }

  // --- Topics and subscriptions

  // Asks the neighbours about a name that would be created. Call it until it returns true, then open the
  // topic.
  [[nodiscard]] bool look_up(Time now, std::string_view name) { return names_.poll(now, name); }
  // Opens a topic. An unknown name is created, and an implicit topic gives way to a contract.
  // Each call needs one close_topic with the same use and
  // order. For a topic in a domain, the result is the tag of the domain's carrier topic. Errors:
  //   bad_name, bad_predicate
  //   conflict     the topic has another contract
  //   too_large    too many topics are open
  //   not_allowed  the contract is not supported, or does not offer what `taking` requests
  //   no_quorum    the topic needs replicas, and no known peer can be one
  //   no_such      the domain does not exist
  Result<TopicTag, Errc> open_topic(Time now, std::string_view name, const std::optional<Contract>& contract,
                                    Use use, const Taking& taking = {});
  // Subscribes to the implicit topic that Domains::shadowed returns for the name.
  Result<TopicTag, Errc> open_shadowed(Time now, std::string_view name, const Taking& taking);
  void close_topic(Time now, TopicTag topic, Use use, std::optional<Order> order = {});
  // `unused` lists topics that are open for publishing, but that the application no longer holds. Closes and
  // returns the implicit ones whose events are acknowledged and older than the retention. When the peer is
  // crowded, the oldest ones are closed after CoreConfig::idle_when_crowded.
  [[nodiscard]] std::vector<TopicTag> release_idle(Time now, std::span<const TopicTag> unused);
  [[nodiscard]] bool crowded() const { return topics_.crowded(); }
  [[nodiscard]] bool topics_full() const { return topics_.full(); }
  // Deletes a topic. Errors: no_such, conflict (it carries a domain).
  Result<void, Errc> remove_topic(Time now, std::string_view name);
  // Takes the retention and the number of replicas of a declared topic from `contract`. Errors: no_such,
  // not_allowed (the topic is implicit or in a domain, or the result is not a supported contract).
  Result<void, Errc> update_topic(Time now, std::string_view name, const Contract& contract);
  // Makes `survivor` the only replica, without a quorum. Errors: no_such, not_allowed (the topic has no
  // replicas, or has been recovered too often).
  Result<void, Errc> recover_topic(Time now, std::string_view name, const PeerId& survivor);
  // Moves this peer's replicas to other peers. Call it until every step is done, or cancel it.
  std::vector<HandoverStep> hand_over(Time now);
  void cancel_handover(Time now) { handover_.cancel(now); }
  // Sets the predicate for the events that other members send to this peer. Every matching event that is
  // published from now on arrives, and some others may. Errors: no_such, bad_predicate.
  Result<void, Errc> set_interest(Time now, TopicTag topic, std::string_view predicate);
  // Opens every matching topic, now and later. TopicNotice::opened precedes the events of each topic.
  // TopicNotice::unordered reports a topic that does not offer the order.
  Result<void, Errc> subscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  void unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  // Whether an event's target includes this peer. The host must check this before it delivers the event,
  // because some topics send every event to every member.
  [[nodiscard]] bool is_for_us(const wire::EventView& event) { return addressee_.is_meant(event); }
  // Call it after Self's attributes have changed.
  void on_attributes(Time now);
  // The first cached batch with events in the range, or nothing. Lagging subscriptions catch up with it.
  [[nodiscard]] EventRef held(TopicTag topic, const StreamKey& stream, SeqRange range) const {
    return inspector_.cached_batch(topic, stream, range);
  }

  // --- History

  // Opens a subscription that starts in the history of an open, replicated topic. Its deliveries and notices
  // carry the reader's id, and TopicNotice::live marks the end of the history. `durable` names a cursor on
  // the replicas; the reader resumes there if it exists. Replicas report events that do not match `where`
  // as GapReason::not_for_you. Errors: no_such, too_large, not_allowed (no replicas, or unsupported start).
  Result<ReaderId, Errc> open_reader(Time now, TopicTag topic, PastStart start, std::string durable = {},
                                     std::string where = {});
  void close_reader(Time now, TopicTag topic, ReaderId reader);
  // Backpressure: a reader without room requests nothing.
  void set_room(Time now, TopicTag topic, ReaderId reader, bool room) {
    readers_.set_room(now, topic, reader, room);
  }
  // Advances a durable cursor to the end of each span. The cursor is saved within a second.
  void take(Time now, TopicTag topic, ReaderId reader, std::span<const StreamSpan> taken) {
    readers_.acknowledge(now, topic, reader, taken);
  }
  // Saves a cursor at once, or deletes it with `forget`. TopicNotice::saved carries the returned number when
  // a quorum has answered; its text is not empty if no replica had the deleted cursor. 0: no such cursor.
  std::uint64_t save(Time now, TopicTag topic, ReaderId reader, bool forget = false) {
    return readers_.save(now, topic, reader, forget);
  }
  // A quorum has the reader's cursor, or the reader has none.
  [[nodiscard]] bool reader_ready(TopicTag topic, ReaderId reader) const {
    return readers_.position_is_durable(topic, reader);
  }
  [[nodiscard]] bool saves() const { return readers_.has_unsaved_cursor(); }

  // --- Publishing

  // Publishes a batch. `first` must be the number after last_published(). The batch's
  // slab must belong to the peer's pool. False: the topic is not open for publishing.
  bool publish(Time now, TopicTag topic, wire::BatchBuilder& batch, Seq first);
  // The last number of this peer's stream. It is not 0 in a topic that was released and opened again.
  [[nodiscard]] Seq last_published(TopicTag topic) const;
  // Backpressure: false while more than half of the topic's first-hop links are full, one is about to lag,
  // or too many events await a quorum. Ask again after the next drain.
  [[nodiscard]] bool has_room(TopicTag topic) const { return publisher_.has_room(topic); }
  // Whether the topic's batches are signed as divisible now (wire::BatchBuilder::Stamp). A host that signs
  // ahead must do the same. Divisible batches need no hash().
  [[nodiscard]] bool divides(TopicTag topic) const { return publisher_.divides(topic); }
  // Hashes batches before they are published. Hashing several together is much cheaper than one by one.
  void hash(std::span<wire::BatchBuilder* const> batches) const {
    wire::BatchBuilder::hash(*peer_.self.crypto, batches);
  }
  // The number of members that want the event and whose attributes match `where` (empty: all).
  // It is 0 if this peer is not a member.
  [[nodiscard]] std::size_t meant(TopicTag topic, std::string_view where, const wire::EventView& event) {
    return publisher_.count_recipients(topic, where, event);
  }
  // The members that an anycast tries, in order.
  [[nodiscard]] std::vector<PeerId> pick(TopicTag topic, Pick how, std::string_view where,
                                         const wire::EventView& event) {
    return publisher_.pick_recipients(topic, how, where, event);
  }
  // The number of own events that no other member has acknowledged. It is 0 if there is no other member.
  [[nodiscard]] std::uint64_t untaken_events(TopicTag topic) const {
    return publisher_.unacknowledged_events(topic);
  }
  // True: the host should not leave yet. Pattern subscribers need a moment to learn of a topic that this peer
  // has just created, and to fetch its events.
  [[nodiscard]] bool should_stay(Time now) const { return publisher_.should_stay(now); }

  // --- Services: queues and request/reply

  // False: there is no link, and nothing was sent. A member of the topic is dialled then.
  bool send_direct(Time now, const PeerId& to, TopicTag topic, wire::Service service, Bytes body);
  // The host must take them in every loop iteration.
  [[nodiscard]] std::vector<DirectMessage> take_direct() { return direct_.take(); }
  [[nodiscard]] bool has_direct() const { return direct_.pending(); }
  // Dials the peer of a roster entry. The caller spaces its retries, and polls links() and dial_failed().
  void dial_member(Time now, Bytes statement);
  [[nodiscard]] bool dial_failed(const PeerId& peer) const { return direct_.dial_failed(peer); }
  // Names this peer as a contact of a topic whose roster it has joined.
  void announce_contact(Time now, TopicTag topic);
  // The open topics without repair, by their slots in cache().
  [[nodiscard]] std::map<TopicSlot, TopicTag> unreliable_topics() const;
  [[nodiscard]] LocalReplicas& local_replicas() { return local_replicas_; }
  // The in-memory topics with checkpoints have used half of the room that they can have at this peer.
  [[nodiscard]] bool memory_lacks_room() const { return storage_.memory().lacks_room(); }

  // --- Inspection

  [[nodiscard]] const Self& self() const { return peer_.self; }
  [[nodiscard]] const LinkTable& links() const { return peer_.links; }
  // The relays of a link, nearest first. Empty if the link is direct.
  [[nodiscard]] std::vector<PeerId> relays_of(LinkId link) const;
  [[nodiscard]] RelayLoad relay_load() const;
  [[nodiscard]] VitalSigns signs() const { return vital_signs(topics_); }
  [[nodiscard]] const Membership& membership() const { return peer_.membership; }
  [[nodiscard]] const Directory& directory() const { return peer_.directory; }
  [[nodiscard]] const EventCache& cache() const { return peer_.cache; }
  [[nodiscard]] const Domains& domains() const { return peer_.domains; }
  [[nodiscard]] bool joined() const { return peer_.membership.joined(); }
  // The peer has joined and knows the overlay's topics. An unknown name is then most likely unused.
  [[nodiscard]] bool settled() const { return peer_.bootstrapped(); }
  // How long to wait for settled() before a topic is created.
  [[nodiscard]] Duration settle_within() const { return peer_.bootstrap_timeout(); }
  [[nodiscard]] bool topic_ready(TopicTag topic) const { return topics_.ready(topic); }
  // Enough replicas have opened the topic to acknowledge events, or it has no replicas.
  [[nodiscard]] bool topic_accepted(TopicTag topic) const;
  [[nodiscard]] std::vector<Recovery> recoveries() const { return pending_recoveries(peer_, topics_); }
  [[nodiscard]] std::vector<TopicView> topics() const { return inspector_.topics(); }
  [[nodiscard]] std::optional<TopicView> topic(TopicTag tag) const { return inspector_.topic(tag); }
  // The members of an open topic in ring order, each with whether it receives events.
  [[nodiscard]] std::vector<std::pair<PeerId, bool>> members(TopicTag topic) const {
    return inspector_.members(topic);
  }
  // Null if this peer is not a member.
  [[nodiscard]] const Roster* roster(TopicTag topic) const { return inspector_.roster(topic); }
  // How far this peer's replica holds a stream without a hole. It is 0 if the peer is not a replica.
  [[nodiscard]] Seq kept_upto(TopicTag topic, const StreamKey& stream) const {
    return inspector_.stored_upto(topic, stream);
  }
  // Whether this peer's vote counts. A voter that lost its state must wait for a new voter slot.
  [[nodiscard]] bool has_seat(TopicTag topic) const { return inspector_.has_voter_slot(topic); }
  [[nodiscard]] const PeerView& own_view(const ViewQuestion& question = {}) {
    return inspector_.own_view(question);
  }
  // Requests another peer's view, and dials the peer if necessary. take_views() returns the answers.
  void ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                const ViewQuestion& question = {});
  [[nodiscard]] std::vector<PeerView> take_views() { return views_.take_answers(); }

  // Replaces a roster, for simulations of diverging rosters. `records` belong to the peer's pool. The peer's
  // own entry always stays.
  void set_roster(Time now, TopicTag topic, std::span<const MemberRecord* const> records);
  void check_invariants() const;

 private:
  // Ends a handler: passes the changes that it caused from one machine to the next.
  void finish_step(Time now);
  void prepare_effects();
  void add_link(Time now, const LinkUp& up);
  void fail_dial(Time now, const DialWish& dial);
  // Handles what has happened on relayed links, as if the host had reported it.
  void apply_link_events(Time now);

  // Each object calls only objects that are declared before it.
  PeerContext peer_;
  std::unique_ptr<RelayDriver> relays_;
  TopicTable topics_{peer_};
  ReplicaStorage storage_{peer_, topics_};
  ReplicaManager replicas_{peer_, topics_, storage_};
  OrderChannels channels_{peer_, topics_, storage_, replicas_};
  HistoryReaders readers_{peer_, topics_};
  DeliveryPipeline delivery_{peer_, topics_, storage_, readers_};
  RosterDriver rosters_{peer_, topics_, delivery_};
  TopicManager manager_{peer_, topics_, storage_, replicas_, channels_, delivery_, rosters_};
  PublishPath publisher_{peer_, topics_, storage_, delivery_, manager_};
  SequencerDriver sequencers_{peer_, topics_, storage_, channels_, delivery_, publisher_};
  Reconfigurator reconfigurator_{peer_,    topics_,   storage_, replicas_, channels_,
                                 readers_, delivery_, rosters_, manager_,  sequencers_};
  DirectoryFollower follower_{peer_,    topics_,  storage_,   replicas_,
                              rosters_, manager_, publisher_, reconfigurator_};
  TopicTimers timers_{peer_,     topics_,  replicas_, channels_,      readers_,
                      delivery_, rosters_, manager_,  reconfigurator_};
  Handover handover_{peer_, topics_, replicas_};
  Inspector inspector_{peer_, topics_, rosters_};
  ViewExchange views_{peer_, topics_, inspector_};
  Introductions introductions_{peer_};
  IdentityWatch identities_{peer_};
  AddressChecks checks_{peer_};
  AntiEntropy anti_entropy_{peer_, topics_};
  NameLookup names_{peer_};
  LeaseKeeper leases_{peer_, topics_, manager_};
  IdleStreams idle_streams_{peer_, topics_, rosters_, manager_};
  LinkManager links_{peer_, *relays_, topics_, rosters_};
  DirectMessages direct_{peer_, topics_};
  LocalReplicas local_replicas_{peer_, topics_, storage_};
  AccessGossip access_{peer_};
  FrameRouter router_{peer_,          topics_,     storage_,        replicas_,     readers_,
                      delivery_,      rosters_,    reconfigurator_, handover_,     views_,
                      introductions_, identities_, checks_,         anti_entropy_, names_,
                      leases_,        links_,      *relays_,        direct_,       access_};
  Addressee addressee_;
  Time last_step_{};
  Time expected_deadline_ = never;  // a much later on_deadline means that the process was suspended
};

}  // namespace boato
