// SPDX-License-Identifier: Apache-2.0
// One peer of the overlay, without any I/O: bytes, time and randomness come in as arguments, effects go out
// by drain(). It composes the machines of the rooms: decodes frames, hands each message to the machine it is
// for, passes small results on from one machine to the next, and knows the earliest deadline. It has no rule
// of its own. The host (node/host) runs it on sockets, the simulator (tools/sim) on virtual time; both call
// it from one thread only.
#pragma once

#include <boato/result.hpp>

#include "overlay/core_config.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/frame.hpp"
#include "overlay/membership/dialer.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/multicast/repair/reconciler.hpp"
#include "overlay/multicast/repair/waiting_repairs.hpp"
#include "overlay/multicast/selective/addressee.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/order/heads.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/peer_view.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/replica/ram_store.hpp"
#include "overlay/replica/stored.hpp"
#include "overlay/roster/farewell.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/topic_view.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/cause_namer.hpp"

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

namespace wire {
struct Decided;
struct Expired;
struct Held;
struct Nominate;
struct Nominated;
struct Settled;
}  // namespace wire
struct OrderedRun;
struct Reading;
class NumberedReader;
struct Arrived;
struct OwnEntry;
class Roster;
struct Shelf;
struct TopicState;
class RecordPool;

enum class Use : std::uint8_t { subscribe, publish };

// How a subscriber takes a topic.
struct Taking {
  std::string_view interest = "TRUE";  // as of PeerCore::set_interest, if nobody here has subscribed yet
  std::optional<Order> order{};        // a weaker one than the contract's
  bool from_beginning = false;         // of a total order: from the first number that is kept ...
  std::uint64_t last = 0;              // ... or so many before the last one that is known then
};

class PeerCore {
 public:
  // `self`, `slabs` and `records` belong to the caller and outlive the core.
  PeerCore(const CoreConfig& config, const Self& self, SlabPool& slabs, RecordPool& records, Rng rng);
  ~PeerCore();
  PeerCore(const PeerCore&) = delete;
  PeerCore& operator=(const PeerCore&) = delete;

  // --- the world
  // What the peer's store holds, before start(). Needs wire::flag_storage among Self's flags.
  void recover(Time now, std::vector<StoredTopic> stored);
  void start(Time now, std::span<const Address> seeds);
  void add_seeds(Time now, std::span<const Address> seeds);  // names resolved later
  void on_link_up(Time now, const LinkUp& up);
  void on_link_down(Time now, LinkId link, CloseReason why);
  void on_dial_failed(Time now, const DialWish& dial);  // no address of the wish answered
  void on_frame(Time now, LinkId link, Flow flow, const Frame& frame);
  // Told when it changes much (every drain is fine).
  void on_backlog(Time now, LinkId link, const LinkBacklog& backlog);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;
  // The answers of the store, in the order of the questions.
  void on_persisted(Time now, const Persisted& answer);
  void on_store_failed(Time now);
  // What a read found, in stream order; none: it is not there any more.
  void on_read(Time now, const ReadWish& wish, const ReadAnswer& answer);
  // Says goodbye everywhere: leaves all topics and disconnects. Links may be closed once drained and flushed.
  void leave(Time now);

  // Hands all effects to the host (see effects/effects.hpp for its verbs) and clears them.
  template <class Host>
  void drain(Host&& host) {
    if (ram_journal_.pending() || !due_orders_.empty()) end_turn();
    fx_.dials().swap(granted_);
    journal_.flush(settled_, fx_);
    fx_.drain(host);
    repairs_.end_turn();
    granted_.clear();
  }
  [[nodiscard]] bool has_effects() const {
    return !fx_.empty() || !granted_.empty() || journal_.pending() || ram_journal_.pending() ||
           !due_orders_.empty();
  }

  // --- the application
  // Opens a topic, founding it if nobody has. Uses are counted: close_topic once for each open. Errors:
  // bad_name, conflict (declared with another contract), too_large (too many topics), not_allowed (a contract
  // this peer cannot keep, or does not give what `taking` asks for), no_quorum (a topic that needs replicas,
  // and nobody is known who could be one), bad_predicate. Who subscribes in a weaker order than the
  // contract's gets Deliveries of that order, and closes with it. The tag is that of the topic which carries
  // the events, for topics of a domain another one; and no_such: there is no such domain.
  Result<TopicTag, Errc> open_topic(Time now, std::string_view name, const std::optional<Contract>& contract,
                                    Use use, const Taking& taking = {});
  void close_topic(Time now, TopicTag topic, Use use, std::optional<Order> order = {});
  // Which events of an open topic are wanted, as a predicate: only these are sent here, beside some that are
  // not wanted. All, until it is said. Widening is told at once: everything published from here on that the
  // predicate takes will come. Errors: no_such, bad_predicate.
  Result<void, Errc> set_interest(Time now, TopicTag topic, std::string_view predicate);
  // A subscription of its own to an open topic that replicas keep, beginning in its past; what is for it
  // alone bears its id, and TopicNotice::live is told once it has all that was there. `durable`: the name of
  // a cursor that the replicas keep; where there is one, it goes on there. `where`: a predicate; replicas
  // send only numbers of what it does not take, told as GapReason::not_for_you. Errors: no_such, not_allowed
  // (nobody keeps the topic, or its order is not one a reader can keep), too_large.
  Result<ReaderId, Errc> open_reader(Time now, TopicTag topic, PastStart start, std::string durable = {},
                                     std::string where = {});
  void close_reader(Time now, TopicTag topic, ReaderId reader);
  // It asks for nothing while the application has no room.
  void set_room(Time now, TopicTag topic, ReaderId reader, bool room);
  // Durable ones: everything up to `upto` of each span is taken; saved within a second.
  void take(Time now, TopicTag topic, ReaderId reader, std::span<const StreamSpan> taken);
  // Saves at once; TopicNotice::saved brings the number when a quorum has it. 0: there is no such cursor.
  // `forget`: all replicas give it up instead; the notice says so in words if none of them had it.
  std::uint64_t save(Time now, TopicTag topic, ReaderId reader, bool forget = false);
  [[nodiscard]] bool saves() const;  // some cursor is not saved yet
  // Opens every topic the pattern takes, now and whenever one appears; each is told by TopicNotice::opened
  // before its events, and each whose contract does not give the order by TopicNotice::unordered.
  Result<void, Errc> subscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  void unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order = {});
  // Deletes a topic that this peer founded. Errors: no_such, not_allowed, conflict (it carries others).
  Result<void, Errc> remove_topic(Time now, std::string_view name);

  // Whether batches of the topic are signed as divisible now (wire::BatchBuilder::Stamp): who signs one ahead
  // does the same, and there is nothing to hash().
  [[nodiscard]] bool divides(TopicTag topic) const;
  // Hashes batches that are about to be published: several at once cost a fraction of one by one.
  void hash(std::span<wire::BatchBuilder* const> batches) const {
    wire::BatchBuilder::hash(*self_.crypto, batches);
  }
  // Publishes a batch whose first event is `first`; numbers are dense per topic, from 1 (checked). The
  // builder's slab must belong to the peer's pool. False: the topic is not open for publishing (refused or
  // closed).
  bool publish(Time now, TopicTag topic, wire::BatchBuilder& batch, Seq first);
  // Self's attributes have changed: members of its topics are told, within CoreConfig::attributes_every.
  void on_attributes(Time now);
  // Whether an event is for this peer, by its target. Who delivers asks: in topics whose events go to
  // everybody nobody else does.
  [[nodiscard]] bool is_for_us(const wire::EventView& event) { return addressee_.is_meant(event); }
  // How many members of an open topic an event would be for that has this predicate on their attributes as
  // its target (empty: everybody); and those of them that would be asked in turn if it were for one. 0, none:
  // this peer takes no part in the topic, too.
  [[nodiscard]] std::size_t meant(TopicTag topic, std::string_view where, const wire::EventView& event);
  [[nodiscard]] std::vector<PeerId> pick(TopicTag topic, Pick how, std::string_view where,
                                         const wire::EventView& event);
  // False while more than half of the topic's first links are full: hold batches back, ask again after the
  // next drain.
  [[nodiscard]] bool has_room(TopicTag topic) const;
  // True: the host should not leave yet. Who subscribes by pattern needs a moment to learn of a topic that
  // this peer has just made and published in, and to fetch what is in it.
  [[nodiscard]] bool should_stay(Time now) const;
  // Whether some of our own batches in the topic have not been taken by any other member (false if there is
  // no other member).
  [[nodiscard]] std::uint64_t untaken_events(TopicTag topic) const;
  // The first batch with numbers of this range that the event cache still keeps; empty if there is none. For
  // subscriptions that lagged behind.
  [[nodiscard]] EventRef held(TopicTag topic, const StreamKey& stream, SeqRange range) const;

  // --- looking
  // How far this peer, a replica, holds a stream without a hole; 0: it is none, or holds nothing of it.
  [[nodiscard]] Seq kept_upto(TopicTag topic, const StreamKey& stream) const;
  // Whether its word counts among the topic's voters: not of one that has lost its memory and waits for a
  // seat.
  [[nodiscard]] bool has_seat(TopicTag topic) const;
  [[nodiscard]] const Self& self() const { return self_; }
  [[nodiscard]] const LinkTable& links() const { return links_; }
  [[nodiscard]] const Membership& membership() const { return membership_; }
  [[nodiscard]] const Directory& directory() const { return directory_; }
  [[nodiscard]] const EventCache& cache() const { return cache_; }
  [[nodiscard]] const Domains& domains() const { return domains_; }
  [[nodiscard]] bool joined() const { return membership_.joined(); }
  // Joined, and the topics that others know are known here: a name that is not found is most likely not in
  // use.
  [[nodiscard]] bool settled() const { return joined() && (directory_.compared() || links_.size() == 0); }
  // How long to wait for that before a topic is founded: some while if there is anybody, for thousands may be
  // joining.
  [[nodiscard]] Duration settle_within() const {
    if (turned_away_) return std::chrono::minutes{1};  // they are
    return met_anybody_ ? std::chrono::seconds{10} : std::chrono::seconds{2};
  }
  [[nodiscard]] bool topic_ready(TopicTag topic) const;
  [[nodiscard]] std::vector<TopicView> topics() const;
  [[nodiscard]] std::optional<TopicView> topic(TopicTag tag) const;
  // The members of an open topic, in ring order: ids with whether they receive events.
  [[nodiscard]] std::vector<std::pair<PeerId, bool>> members(TopicTag topic) const;
  [[nodiscard]] const PeerView& own_view(const ViewQuestion& question = {});
  // Asks another peer for its view; dials it if there is no link. Answers arrive in take_views().
  void ask_view(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
                const ViewQuestion& question = {});
  [[nodiscard]] std::vector<PeerView> take_views();

  [[nodiscard]] const Roster* roster(TopicTag topic) const;  // null: takes no part in it

  // Sets a roster, as no message could: simulations study rosters that differ. `records` are the pool's; our
  // own stays whether it is among them or not.
  void set_roster(Time now, TopicTag topic, std::span<const MemberRecord* const> records);

  void check_invariants() const;

 private:
  struct Pattern {
    std::string text;
    std::optional<Order> order;  // none: the contract's
    std::uint32_t uses = 0;
    std::uint64_t since_us = 0;  // a topic made later is owed whole
  };
  struct ViewWish {
    PeerId peer;
    std::uint32_t token = 0;
    ViewQuestion question;
    Time until{};
  };
  struct Due {
    Time at{};
    TopicTag topic;
  };

  // peer_core.cpp: links and time
  void settle(Time now);  // what every handler ends with
  void tell_attributes(Time now);
  void drop_link(Time now, const LinkInfo& link, CloseReason why);
  void sweep_links(Time now);
  void touch(Time now, TopicState& topic);  // its deadline or what it holds may have changed
  void reconcile(Time now);
  [[nodiscard]] std::span<const CommonTopic> common_topics(const PeerId& peer);
  [[nodiscard]] Directory::Active active_links();

  // peer_core_frames.cpp: from bytes to machines
  template <class M>
  bool read(const LinkInfo& from, wire::Cursor& in, std::uint32_t fields, M& m);
  template <class M>
  void to_membership(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields);
  template <class M>
  void to_directory(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields);
  template <class M>
  void to_roster(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields, const Frame& frame);
  template <class M>
  void to_multicast(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields);
  template <class M>
  void batch_to_multicast(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields,
                          const Frame& frame);
  void on_repair(Time now, const LinkInfo& from, const wire::Repair& m, const EventRef& batch);
  void take_arrived(Time now, const LinkInfo& from, TopicState& topic, const Arrived* arrived);
  void vouch_to_multicast(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields,
                          const Frame& frame);
  void dispatch(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind, wire::Cursor in,
                std::uint32_t fields);
  void malformed(const LinkInfo& from);
  void hand_on(Time now, std::vector<Duty>& duties);
  void no_topic(const LinkInfo& from, TopicTag topic);
  [[nodiscard]] EventRef body_of(const Frame& frame, const wire::Cursor& in);

  // peer_core_replicas.cpp: topics that replicas keep
  [[nodiscard]] wire::ReplicaSet choose(const TopicId& topic, const Contract& contract,
                                        std::span<const PeerId> stay = {}) const;
  [[nodiscard]] bool may_keep(const Contract& contract) const;
  [[nodiscard]] Journal& journal_of(const TopicState& topic);
  void persisted(Time now, Journal& journal, const Persisted& answer);
  void open_replica(Time now, const TopicRecord& record);
  void begin_holding(Time now, TopicState& topic, const TopicRecord& record, bool asked = false);
  void replace_replicas(Time now, TopicState& topic, const TopicRecord& record);
  void keep(Time now, TopicState& topic, const LinkInfo& from);
  void own_held(TopicState& topic);

  // peer_core_succession.cpp: other replicas
  [[nodiscard]] bool has_lost(const TopicRecord& record, const StoredTopic* stored) const;
  void begin_succession(Time now, TopicState& topic, const TopicRecord& record, const StoredTopic* stored);
  void save_founding(TopicState& topic, const TopicRecord* record, std::uint64_t word = 0);
  void on_nominate(Time now, const LinkInfo& from, const wire::Nominate& m);
  [[nodiscard]] bool inherits(Time now, TopicState& topic, const wire::ReplicaSet& former);
  void get_ready(Time now, const LinkInfo& from, const wire::Nominate& m);
  void on_nominated(Time now, const LinkInfo& from, const wire::Nominated& m);
  void become_replica(Time now, TopicState& topic, const TopicRecord& record);
  void inherit(Time now, TopicState& topic, const wire::ReplicaSet& former, std::uint64_t number);
  void take_over(Time now, TopicState& topic);
  void change_replicas(Time now, TopicState& topic, const TopicRecord& record);
  void on_succession_deadline(Time now, TopicState& topic);
  void read_for(const LinkInfo& from, TopicState& topic);
  void on_held(const LinkInfo& from, const wire::Held& held);
  void on_settled(const LinkInfo& from, const wire::Settled& settled);
  [[nodiscard]] wire::AddressList addresses_of(const TopicState& topic, const PeerId& peer) const;
  void on_replication_deadline(Time now, TopicState& topic);

  void on_expired(const LinkInfo& from, const wire::Expired& expired);
  void on_floors(const Persisted& answer);

  // peer_core_past.cpp: readers of the past, and who gives it
  [[nodiscard]] static Reading* find(const TopicState& topic, ReaderId reader);
  void to_past(Time now, const LinkInfo& from, wire::Kind kind, wire::Cursor in, std::uint32_t fields,
               const Frame& frame);
  void hear_ourselves(Time now);
  void follow(Time now, TopicState& topic, Reading& reading);
  void on_past_deadline(Time now, TopicState& topic);

  // peer_core_numbered.cpp: the same of topics with a total order
  [[nodiscard]] static NumberedReader* find_numbered(const TopicState& topic, ReaderId reader);
  [[nodiscard]] static bool may_read_numbers(const TopicState& topic, const PastStart& start, bool durable);
  Result<ReaderId, Errc> open_numbered(Time now, TopicState& topic, const PastStart& start);
  void begin_numbered(Time now, TopicState& topic, Reading& reading);
  void read_numbers(Time now, TopicState& topic, ReaderId reader, std::uint64_t from, const PastStart& start);
  static void end_numbered(TopicState& topic, ReaderId reader);
  void close_numbered(Time now, TopicState& topic, ReaderId reader);
  void read_channel(Time now, TopicState& topic, NumberedReader& reader);
  void follow_numbers(Time now, TopicState& channel);
  void on_numbered_deadline(Time now, TopicState& topic);

  // peer_core_patterns.cpp, peer_core_domains.cpp
  void match_patterns(Time now, const TopicRecord& record);
  [[nodiscard]] bool takes(const Pattern& pattern, const TopicState& topic) const;
  void serve(TopicState& topic);
  void follow_topic(Time now, const TopicRecord& record);
  void tell_gone(Time now, TopicTag topic, const TopicRecord* record);

  // peer_core_conditions.cpp: events that want one certain number
  void look_back(Time now, TopicState& topic);
  void look_back(Time now, TopicState& topic, const StreamSpan& asked, const ReadAnswer& answer);
  void read_unread(TopicState& topic);

  // peer_core_uniform.cpp
  [[nodiscard]] const LinkInfo* any_voter(const TopicState& topic);
  void ask_decided(Time now, TopicState& topic);
  [[nodiscard]] static Seq decided_here(const TopicState& topic, StreamTag stream);
  void on_decided(Time now, const LinkInfo& from, const wire::Decided& m);
  [[nodiscard]] Shelf shelf_of(TopicState& topic) const;

  // peer_core_order.cpp: numbers of totally ordered and of uniform topics
  void end_turn();
  void open_ordering(Time now, TopicState& topic, const TopicRecord& record);
  void start_channel(Time now, TopicState& topic);
  void reopen_channel(Time now, TopicState& topic, const TopicRecord& record);
  void replay_numbers(TopicState& topic);
  void close_channel(TopicState& topic);
  void replace_voters(Time now, TopicState& topic, const TopicRecord& record);
  void order_later(TopicState& topic);  // at the end of the turn
  void begin_voting(Time now, TopicState& topic, const TopicRecord& record);
  void tell_held(Time now, TopicState& topic);
  void order_kept(Time now, TopicState& topic, std::uint64_t mark);
  void number(Time now, TopicState& topic);
  void tell_numbers(Time now, TopicState& topic, std::span<const OrderedRun> runs);
  void take_numbers(Time now, TopicState& channel, const Arrived& arrived);
  void take_runs(TopicState& channel, const wire::BatchView& batch, std::span<const SeqRange> fresh);
  void become_aware(Time now, TopicState& topic);
  void begin_numbers(Time now, TopicState& topic);
  void tell_live(TopicState& topic);
  void ask_back(Time now, TopicState& topic);
  bool take_back(Time now, const LinkInfo& from, TopicState& topic, const EventRef& bytes);
  void hand_out(Time now, TopicState& topic);
  template <class M>
  void to_sequencer(Time now, const LinkInfo& from, wire::Cursor& in, std::uint32_t fields);

  // peer_core_voters.cpp: other voters of a total order
  [[nodiscard]] static TopicRecord channel_of(const Crypto& crypto, const TopicRecord& topic);
  void become_voter(Time now, TopicState& topic, const TopicRecord& record);
  void change_voters(Time now, TopicState& topic, const TopicRecord& record);
  void spread_voters(Time now, TopicState& topic);
  void appoint_voters(Time now, TopicState& topic, const LinkInfo& from, const wire::Nominate& m);
  void take_early_numbers(Time now, TopicState& channel, const wire::ReplicaSet& former);

  // peer_core_view.cpp: views for topology tools
  [[nodiscard]] static std::vector<WaitingView> waiting(const TopicState& topic);
  void tell_kept(const TopicState& topic, const ViewQuestion& question, PeerView& view) const;
  void tell_topic(const TopicState& topic, const ViewQuestion& question, PeerView& view) const;
  void tell_fate(TopicState& topic, const ViewQuestion& question, PeerView& view);
  [[nodiscard]] static WaitingView shown(const TopicState& topic, const Waiting& waiting);
  void send_question(LinkId to, std::uint32_t token, const ViewQuestion& question);
  void ask_wished_views(const LinkInfo& link);
  void answer_view(const LinkInfo& from, const wire::ViewAsk& ask);
  void keep_view(const LinkInfo& from, const wire::ViewTell& tell);

  // peer_core_topics.cpp: topics and what their machines tell each other
  [[nodiscard]] static bool offered(const Contract& contract);
  [[nodiscard]] TopicState* find(TopicTag tag) const;
  TopicState& open(Time now, const TopicRecord& record);
  Result<TopicTag, Errc> open_carrier(Time now, std::string_view name,
                                      const std::optional<Contract>& contract, Use use, const Taking& taking);
  [[nodiscard]] static bool may_replay(const TopicRecord& record, const TopicState* topic);
  TopicState& insert(const TopicRecord& record, TopicState* numbered);
  void drop(TopicState& topic);
  bool publish_here(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first);
  void use(Time now, TopicState& topic);  // after its uses have changed
  [[nodiscard]] OwnEntry own_entry(const TopicState& topic) const;
  void announce(Time now, TopicState& topic);  // its interest to the other members
  void end(Time now, TopicState& topic);
  void deliver(Time now, TopicState& topic, const Arrived& arrived);
  void follow_directory(Time now);
  void follow_roster(Time now, TopicState& topic);
  void follow_moved(TopicState& topic);
  void follow_mesh(Time now, TopicState& topic);
  void tell_ready(Time now, TopicState& topic);
  void care_outside(Time now, TopicState& topic);
  void on_topic_deadline(Time now, TopicState& topic);

  const CoreConfig config_;
  const Self& self_;
  SlabPool& slabs_;
  RecordPool& records_;
  Rng rng_;
  Effects fx_;
  LinkTable links_;
  Dialer dialer_;
  Membership membership_;
  Directory directory_;
  Domains domains_;
  Farewell farewell_;
  EventCache cache_;
  CastLedger casts_;
  WaitingRepairs repairs_;
  Addressee addressee_;
  bool untold_attributes_ = false;
  Time attributes_told_{};
  HoldBudget holds_;
  Reconciler reconciler_;
  Journal journal_;
  Journal ram_journal_;                              // of topics that are kept in memory ...
  RamStore ram_;                                     // ... here
  std::vector<TopicTag> due_orders_, ordering_now_;  // topics whose voter here has something to do
  std::vector<StoredTopic> stored_;
  std::vector<std::unique_ptr<TopicState>> topics_;  // by tag
  std::vector<TopicSlot> free_slots_;
  std::uint32_t slots_ = 0, readers_ = 0;
  wire::CauseNamer namer_;
  SlabRest told_;  // numbers, on order channels
  // Of topics that were closed here lately: what is published when they are open again comes after it.
  static constexpr std::size_t past_max = 256;
  static constexpr ReaderId voters_reader{0xfffffffe};  // of what a voter on disk reads itself
  std::vector<std::pair<TopicTag, Heads>> past_;
  std::vector<Due> due_;  // a heap by time; entries that are no longer a topic's `queued` are passed over
  std::vector<Pattern> patterns_;
  std::vector<DialWish> granted_;
  std::vector<DialWish> wishes_;
  std::vector<ViewWish> view_wishes_;
  std::vector<LinkUse> uses_;  // of the sweep at hand
  std::vector<PeerView> views_;
  std::vector<LinkId> active_;
  std::vector<Overdue> overdue_;
  std::vector<CommonTopic> common_;
  PeerView own_view_;
  Time next_sweep_ = never;
  Time settled_{};         // the last turn
  Time expected_ = never;  // when the next deadline was to come, as of the last one
  bool met_anybody_ = false, turned_away_ = false;
  bool leaving_ = false;
};

}  // namespace boato
