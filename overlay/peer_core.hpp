// SPDX-License-Identifier: Apache-2.0
// One peer of the overlay, without any I/O. Bytes, time and randomness come in as arguments, and effects go
// out through drain(). The host (node/host) runs it on sockets, and the simulator (tools/sim) on virtual
// time. Both call it from one thread only.
//
// PeerCore is a facade: it forwards to the classes of overlay/core, which CoreParts owns. This header
// includes only value types. A caller of an accessor such as directory() includes the header of that class.
#pragma once

#include <boato/result.hpp>

#include "overlay/access/access_table.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/core/base/frame.hpp"
#include "overlay/core/delivery/past_positions.hpp"
#include "overlay/core/directory/lookup_state.hpp"
#include "overlay/core/fleet/stop_risk.hpp"
#include "overlay/core/inspect/peer_view.hpp"
#include "overlay/core/inspect/readiness.hpp"
#include "overlay/core/inspect/tight_limits.hpp"
#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/core/inspect/vital_signs.hpp"
#include "overlay/core/links/direct_message.hpp"
#include "overlay/core/outbox/outbox_view.hpp"
#include "overlay/core/per_topic/topic_use.hpp"
#include "overlay/core/replicas/handover_step.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/fleet/saved_fleet.hpp"
#include "overlay/membership/remembered_peer.hpp"
#include "overlay/membership/restored_topic.hpp"
#include "overlay/relay/status.hpp"
#include "overlay/replica/stored.hpp"
#include "overlay/stream/stream_key.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

class AddressChecks;
class CoreParts;
class CursorKeeper;
class Directory;
class Domains;
class EventCache;
class FilterSummary;
class IdentityWatch;
class Introductions;
class KeyExchange;
class Link;
class LocalReplicas;
class Membership;
class NodeRegister;
class RecordPool;
class Roster;
class ForeignAuthority;
struct CoreConfig;
struct LinkSetup;
struct MemberRecord;
struct TopicRecord;

namespace wire {
class BatchBuilder;
struct BatchView;
struct EventView;
}  // namespace wire

class PeerCore {
 public:
  // `self`, `slabs` and `records` belong to the caller and must outlive the core.
  PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng);
  ~PeerCore();
  PeerCore(const PeerCore&) = delete;
  PeerCore& operator=(const PeerCore&) = delete;

  // --- Input from the host

  // Passes the contents of the peer's store. Call it before start(). Self must have wire::flag_storage.
  // `made_by` is the process that created the store, if that is known.
  void recover(Time now, std::vector<StoredTopic> stored, std::optional<Incarnation> made_by = {});
  // Gives relayed links the network keys and limits of the host's links, and a secret random seed for their
  // handshakes. Without this call they have no network key, and their secrets derive from the identity.
  // `setup` must outlive the core. Its keys may change.
  void secure_relayed_links(const LinkSetup& setup, const Key32& entropy);
  void start(Time now, std::span<const Address> seeds);
  void add_seeds(Time now, std::span<const Address> seeds);  // for names that were resolved after start()
  // Passes what an earlier run stored of directory().declarations() and of its neighbours. Call it after
  // recover() and restore_fleet(), and before start().
  void remember(Time now, std::span<const std::vector<std::byte>> declarations,
                std::span<const RememberedPeer> peers);
  void on_link_up(Time now, const LinkUp& up);
  void on_link_down(Time now, LinkId link, CloseReason why);
  void on_dial_failed(Time now, const DialWish& dial);  // none of the addresses answered
  void on_dial_connected(const DialWish& dial);         // The handshake follows.
  void on_frame(Time now, LinkId link, Flow flow, const Frame& frame);
  // Call it when a link's send queue has changed much. Once per drain is fine.
  void on_backlog(Time now, LinkId link, const LinkBacklog& backlog);
  // Repeat it twice a second while the link receives. `heard_at`: the arrival of its last byte.
  void on_transfer(Time now, LinkId link, const LinkTransfer& transfer, Time heard_at);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;
  // The store must answer writes in the order of the requests.
  void on_persisted(Time now, const Persisted& answer);
  void on_store_failed(Time now);
  // Why a damaged store may hold events that the other replicas lack, by their answers since `since`.
  [[nodiscard]] std::optional<std::string> obstacle_to_refill(Time now, Time since);
  // An empty store has replaced the failed one. Its incarnation is above that of the process.
  void on_store_replaced(Time now, Incarnation store);
  // The batches are in stream order. An empty answer means that the store no longer has them.
  void on_read(Time now, const ReadWish& wish, const ReadAnswer& answer);
  // Leaves all topics and the overlay. The host may close the links after it has drained and flushed them.
  void leave(Time now);

  // Passes all effects to the host and clears them. Effects::drain lists the functions that the host needs.
  template <class Host>
  void drain(Host&& host) {
    prepare_effects().drain(host);
    end_iteration();
  }
  [[nodiscard]] bool has_effects() const;
  // False while relayed links hold frames that the host has not been given yet.
  [[nodiscard]] bool relayed_links_flushed() const;

  // --- Addresses and diagnostics

  void remove_seed(const Address& seed);  // its name has moved
  // Call it after Self's addresses have changed.
  void on_addresses(Time now);
  // A peer of this network has announced itself on the local segment.
  void on_discovered(Time now, const wire::PeerSample& sample);
  [[nodiscard]] const Introductions& introductions() const;
  [[nodiscard]] IdentityWatch& identities();
  [[nodiscard]] AddressChecks& address_checks();
  [[nodiscard]] std::vector<UnreachableMember> unreachable(Time now) const;

  // --- Access control

  // Merges one or more signed rules, and spreads the new ones. The result is that of the worst.
  AccessTable::Merge add_rule(Bytes statements);
  // The holder of a ticket has renewed it. Its owner also presents the new one in later handshakes.
  void present_ticket(Bytes ticket);
  // Makes a leaf ask its parent for the subject's rules. False: the answer has not come yet.
  [[nodiscard]] bool ask_for_rules(Time now, const PeerId& subject);
  // Grants that have ended before this time are erased here.
  [[nodiscard]] std::uint64_t grants_erased_before_us() const;
  [[nodiscard]] const AccessTable& access() const;
  [[nodiscard]] const ForeignAuthority& foreign_authority() const;
  [[nodiscard]] KeyExchange& key_exchange();
  // For batches that arrive outside the topic's multicast.
  [[nodiscard]] bool may_publish(const TopicRecord& topic, const wire::BatchView& batch) const;

  // --- The node register

  // Passes what an earlier run stored of saved_fleet(). Call it before start().
  void restore_fleet(Time now, const SavedFleet& saved);
  [[nodiscard]] SavedFleet saved_fleet() const;
  // It rises when saved_fleet() or directory().declarations() must be stored again. If Self::has_folder is
  // set, votes and the own record wait until on_state_stored() reports that both are on disk.
  [[nodiscard]] std::uint64_t state_revision() const;
  void on_state_stored(Time now, std::uint64_t revision);
  [[nodiscard]] const NodeRegister& nodes() const;
  // The register has what a neighbour's had at one time.
  [[nodiscard]] bool knows_nodes() const;
  [[nodiscard]] std::size_t replicas_at(const PeerId& node) const;
  // The data folder has turned out to be an old copy, and the replicas are still catching up.
  [[nodiscard]] bool is_old_copy() const;
  // Call it after Self's key prints have changed.
  void on_keys_changed(Time now);
  // Dials the node unless it is linked, and reports it as down if that fails. True: it is still being
  // dialled.
  bool probe_node(Time now, const PeerId& node);
  // Declares a node gone for good. Errors: no_such, conflict (it is up).
  Result<void, Errc> forget_node(Time now, const PeerId& node);
  // The topics that have no quorum without the node. Call it until none is left or may end, with the time of
  // the first call as `since`.
  [[nodiscard]] std::vector<StopRisk> check_stop(Time now, const PeerId& node, Time since);
  // Has replicas replaced where the stop of this peer would cost a topic its quorum. Call it like
  // check_stop().
  [[nodiscard]] std::vector<StopRisk> prepare_stop(Time now);
  // Tells the register that this node stops. Call it until it returns true, and then leave().
  bool announce_stop(Time now);
  // Why a topic with replicas could not be created or removed just now. Empty if nothing is known.
  [[nodiscard]] std::string obstacle_to(std::string_view name) const;

  // --- Topics and subscriptions

  // Whether this version can honour the contract of a topic outside a domain.
  [[nodiscard]] static bool supports(const Contract& contract);
  // Asks the neighbours about a name. Call it again while the result is `pending`. A lookup that has
  // begun before `since` does not count.
  [[nodiscard]] LookupState ask_about(Time now, std::string_view name, Time since = {});
  // The same for a caller that goes on with what the reachable peers know. False: call it again.
  [[nodiscard]] bool look_up(Time now, std::string_view name, Time since = {}) {
    return ask_about(now, name, since) != LookupState::pending;
  }
  // Opens a topic. An unknown name is created, and an implicit topic gives way to a contract.
  // Each call needs one close_topic with the same use and
  // order. For a topic in a domain, the result is the tag of the domain's carrier topic. Errors:
  //   bad_name, bad_predicate
  //   conflict     the topic has another contract
  //   too_large    too many topics are open
  //   not_allowed  the contract is not supported, or does not offer what `taking` requests
  //   would_block  the storage nodes are deciding on the creation: call it again after the next step
  //   no_quorum    the topic needs replicas, and obstacle_to() says why it cannot be created now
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
  [[nodiscard]] bool crowded() const;
  [[nodiscard]] bool topics_full() const;
  // Deletes a topic. Errors: no_such, conflict (it carries a domain), and for a topic with replicas
  // would_block and no_quorum as in open_topic().
  Result<void, Errc> remove_topic(Time now, std::string_view name);
  // See Directory::set_restored.
  void set_restored(Time now, RestoredTopic topic);
  // How many replicas a new topic would get.
  [[nodiscard]] std::size_t count_replicas_for(Time now, std::string_view name, Contract contract) const;
  // Whether this peer has the topics and access rules that a linked peer had at `since`. Repeat the call
  // until it has them.
  [[nodiscard]] bool has_catalog_of(Time now, const PeerId& other, Time since);
  // Takes the retention, the number of replicas and the placement of a declared topic from `contract`.
  // Errors: no_such, not_allowed (the topic is implicit or in a domain, or the result is not a supported
  // contract).
  Result<void, Errc> update_topic(Time now, std::string_view name, const Contract& contract);
  // Lets the replicas delete the events below `first`, unless their log has a later generation.
  void raise_log_start(Time now, TopicTag tag, std::uint64_t generation, std::uint64_t first);
  // From now on, only endorsed checkpoints count in this compacted topic.
  void seal_checkpoints(Time now, TopicTag tag);
  // Makes `survivor` the only replica, without a quorum. Errors: no_such, not_allowed (the topic has no
  // replicas, or has been recovered too often).
  Result<void, Errc> recover_topic(Time now, std::string_view name, const PeerId& survivor);
  // After a restart, opens a stored replica ahead of its turn. Otherwise it does nothing.
  void open_replica(Time now, TopicTag topic);
  // Moves this peer's replicas to other peers. Call it until every step is done, or cancel it.
  std::vector<HandoverStep> hand_over(Time now);
  void cancel_handover(Time now);
  // Sets the predicate for the events that other members send to this peer. Every matching event that is
  // published from now on arrives, and some others may. Errors: no_such, bad_predicate.
  Result<void, Errc> set_interest(Time now, TopicTag topic, std::string_view predicate);
  // The same for more predicates than a roster entry holds. `added` is one more, or empty.
  // Errors: no_such, too_large (`added` does not fit).
  Result<void, Errc> set_interest(Time now, TopicTag topic, const FilterSummary& summary,
                                  std::string_view added);
  // Opens every matching topic, now and later. TopicNotice::opened precedes the events of each topic.
  // TopicNotice::unordered reports a topic that does not offer the order.
  Result<void, Errc> subscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  void unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  // Whether an event's target includes this peer. The host must check this before it delivers the event,
  // because some topics send every event to every member.
  [[nodiscard]] bool is_for_us(const wire::EventView& event);
  // Call it after Self's attributes have changed.
  void on_attributes(Time now);
  // The first cached batch with events in the range, or nothing. Lagging subscriptions catch up with it.
  [[nodiscard]] EventRef held(TopicTag topic, const StreamKey& stream, SeqRange range) const;

  // --- History

  // Opens a subscription that starts in the history of an open, replicated topic. Its deliveries and notices
  // carry the reader's id, and TopicNotice::live marks the end of the history. `durable` names a cursor on
  // the replicas; the reader resumes there if it exists. Replicas report events that do not match `where`
  // as GapReason::not_for_you. Errors: no_such, too_large, not_allowed (no replicas, or unsupported start).
  Result<ReaderId, Errc> open_reader(Time now, TopicTag topic, PastStart start, std::string durable = {},
                                     std::string where = {});
  // A reader of a disk topic that delivers what a live subscription lacks. One that starts at a number goes
  // on until it is closed. Errors: those of open_reader().
  Result<ReaderId, Errc> open_replay(Time now, TopicTag topic, const MissingEvents& missing,
                                     std::string where);
  void close_reader(Time now, TopicTag topic, ReaderId reader);
  // Backpressure: a reader without room requests nothing.
  void set_room(Time now, TopicTag topic, ReaderId reader, bool room);
  // Advances a durable cursor to the end of each span. The cursor is saved within a second.
  void take(Time now, TopicTag topic, ReaderId reader, std::span<const StreamSpan> taken);
  // Saves a cursor at once, or deletes it with `forget`. TopicNotice::saved carries the returned number when
  // a quorum has answered; its text is not empty if no replica had the deleted cursor. 0: no such cursor.
  std::uint64_t save(Time now, TopicTag topic, ReaderId reader, bool forget = false);
  // A quorum has the reader's cursor, or the reader has none.
  [[nodiscard]] bool reader_ready(TopicTag topic, ReaderId reader) const;
  [[nodiscard]] bool saves() const;

  // --- Publishing

  // Publishes a batch. `first` must be the number after last_published(). The batch's
  // slab must belong to the peer's pool. False: the topic is not open for publishing.
  bool publish(Time now, TopicTag topic, wire::BatchBuilder& batch, Seq first);
  // A program waits for the receipts up to this event, published or not, so no member should delay them.
  void await_receipts(Time now, TopicTag topic, Seq upto);
  // Sends encoded events to all receivers as a preview (wire/preview.hpp). publish() must get them soon
  // afterwards. False: the topic, an event or a link does not allow that, and nothing was sent.
  bool preview(Time now, TopicTag topic, Bytes events, Seq first);
  // The last number of this peer's stream. It is not 0 in a topic that was released and opened again.
  [[nodiscard]] Seq last_published(TopicTag topic) const;
  // Backpressure: false while more than half of the topic's first-hop links are full, one is about to lag,
  // or too many events await a quorum. Ask again after the next drain.
  // With `for_little`, the question concerns a few small events, which overtake the backlog of other topics.
  [[nodiscard]] bool has_room(TopicTag topic, bool for_little = false) const;
  // Whether the topic's batches are signed as divisible now (wire::BatchBuilder::Stamp). A host that signs
  // ahead must do the same. Divisible batches need no hash().
  [[nodiscard]] bool divides(TopicTag topic) const;
  // Hashes batches before they are published. Hashing several together is much cheaper than one by one.
  void hash(std::span<wire::BatchBuilder* const> batches) const;
  // The number of members that want the event and whose attributes match `where` (empty: all).
  // It is 0 if this peer is not a member.
  [[nodiscard]] std::size_t meant(TopicTag topic, std::string_view where, const wire::EventView& event);
  // The members that an anycast tries, in order.
  [[nodiscard]] std::vector<PeerId> pick(TopicTag topic, Pick how, std::string_view where,
                                         const wire::EventView& event);
  // The number of own events that no other member has acknowledged. It is 0 if there is no other member.
  [[nodiscard]] std::uint64_t untaken_events(TopicTag topic) const;
  // True: the host should not leave yet. Pattern subscribers need a moment to learn of a topic that this peer
  // has just created, and to fetch its events.
  [[nodiscard]] bool should_stay(Time now) const;

  // --- Devices.

  // This leaf or peer with an outbox has no neighbour, and works with what it remembers.
  [[nodiscard]] bool is_offline(Time now) const;
  // A leaf learns of a topic's other leaves only after this call. False: they are on their way.
  bool knows_all_members(Time now, TopicTag topic);
  // A guest that only publishes becomes a member, and so learns of the others.
  void join_roster(Time now, TopicTag topic);
  [[nodiscard]] std::vector<LinkId> leaves() const;
  [[nodiscard]] std::uint64_t outbox_bytes() const;
  [[nodiscard]] std::vector<OutboxView> outbox() const;
  // Asks the store for the next events, with OutboxLog::export_reader. Empty: there are none.
  std::optional<ReadWish> read_outbox(TopicTag topic, Incarnation incarnation, Seq after);
  void discard_outbox(TopicTag topic);

  // --- Services: queues and request/reply

  // False: there is no link, and nothing was sent. A member of the topic is dialled then.
  bool send_direct(Time now, const PeerId& to, TopicTag topic, wire::Service service, Bytes body);
  // The host must take them in every loop iteration.
  [[nodiscard]] std::vector<DirectMessage> take_direct();
  [[nodiscard]] bool has_direct() const;
  // Dials the peer of a roster entry. The caller spaces its retries, and polls links() and dial_failed().
  // `is_likely_alive` makes the search for a relay thorough, even if the peer was given up.
  void dial_member(Time now, Bytes statement, bool is_likely_alive = false);
  [[nodiscard]] bool dial_failed(const PeerId& peer) const;
  // Names this peer as a contact of a topic whose roster it has joined.
  void announce_contact(Time now, TopicTag topic);
  // Whether the reader may get this batch of the topic.
  [[nodiscard]] bool may_read(const PeerId& reader, TopicTag topic, Bytes batch) const;
  // Whether some grant covers only some names of this domain or prefix topic.
  [[nodiscard]] bool has_partial_readers(std::string_view carrier) const;
  // False with the setting `interest.routed=false`.
  [[nodiscard]] bool announces_filters() const;
  // Null unless this peer is a replica that has all cursors of the topic.
  [[nodiscard]] const CursorKeeper* cursors(TopicTag topic) const;
  // This peer has all events of the stream up to here.
  [[nodiscard]] Seq received_upto(TopicTag topic, const StreamKey& stream) const;
  // The open topics without repair, by their slots in cache().
  [[nodiscard]] std::map<TopicSlot, TopicTag> unreliable_topics() const;
  [[nodiscard]] LocalReplicas& local_replicas();
  // The in-memory topics with checkpoints have used half of the room that they can have at this peer.
  [[nodiscard]] bool memory_lacks_room() const;

  // --- Inspection

  [[nodiscard]] const Self& self() const;
  [[nodiscard]] const LinkTable& links() const;
  // The relays of a link, nearest first. Empty if the link is direct.
  [[nodiscard]] std::vector<PeerId> relays_of(LinkId link) const;
  // Null if the link is direct, and thus belongs to the host.
  [[nodiscard]] const Link* relayed_link(LinkId link) const;
  [[nodiscard]] RelayLoad relay_load() const;
  // The cache keeps the events of a topic while this says that a local subscription lags.
  void set_lag_test(std::function<bool(TopicTag)> lags);
  [[nodiscard]] VitalSigns signs(const VitalSigns& before) const;
  [[nodiscard]] TightLimits tight_limits() const;
  [[nodiscard]] const Membership& membership() const;
  [[nodiscard]] const Directory& directory() const;
  [[nodiscard]] const EventCache& cache() const;
  [[nodiscard]] const Domains& domains() const;
  [[nodiscard]] bool joined() const;
  // The peer has joined and knows the overlay's topics. An unknown name is then most likely unused.
  [[nodiscard]] bool settled() const;
  // How long to wait for settled() before a topic is created.
  [[nodiscard]] Duration settle_within() const;
  // See PeerContext for these two.
  [[nodiscard]] bool is_out_of_touch(Time now) const;
  [[nodiscard]] Time in_touch_since() const;
  // See positions_at(). Null: the asker may not read the topic.
  [[nodiscard]] std::optional<PastPositions> past_positions(Time now, TopicTag topic, const PeerId& asker,
                                                            Time earliest, Time latest) const;
  [[nodiscard]] DeliveryStart delivery_start(TopicTag topic, ReaderId reader = {}) const;
  [[nodiscard]] bool topic_ready(TopicTag topic) const;
  // Enough replicas have opened the topic to acknowledge events, or it has no replicas.
  [[nodiscard]] bool topic_accepted(TopicTag topic) const;
  [[nodiscard]] std::vector<Recovery> recoveries() const;
  [[nodiscard]] std::vector<TopicView> topics() const;
  [[nodiscard]] std::optional<TopicView> topic(TopicTag tag) const;
  // The members of an open topic in ring order, each with whether it receives events.
  [[nodiscard]] std::vector<std::pair<PeerId, bool>> members(TopicTag topic) const;
  // Null if this peer is not a member.
  [[nodiscard]] const Roster* roster(TopicTag topic) const;
  // How far this peer's replica holds a stream without a hole. It is 0 if the peer is not a replica.
  [[nodiscard]] Seq kept_upto(TopicTag topic, const StreamKey& stream) const;
  // Whether this peer's vote counts. A voter that lost its state must wait for a new voter slot.
  [[nodiscard]] bool has_seat(TopicTag topic) const;
  [[nodiscard]] const PeerView& own_view(const ViewQuestion& question = {});
  // Requests another peer's view, and dials the peer if necessary. take_views() returns the answers.
  void ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                const ViewQuestion& question = {});
  [[nodiscard]] std::vector<PeerView> take_views();

  // Replaces a roster, for simulations of diverging rosters. `records` belong to the peer's pool. The peer's
  // own entry always stays.
  void set_roster(Time now, TopicTag topic, std::span<const MemberRecord* const> records);
  // Loads the state that most calls use into the processor's cache, for simulations of many peers.
  void prefetch() const;
  void check_invariants() const;

 private:
  class Step;

  // Every function that changes the peer does so through a Step.
  [[nodiscard]] Step step(Time now);
  [[nodiscard]] Step step();  // for a function that has no time
  [[nodiscard]] const CoreParts& parts() const { return *parts_; }
  [[nodiscard]] Effects& prepare_effects();
  void end_iteration();

  std::unique_ptr<CoreParts> parts_;
};

}  // namespace boato
