// SPDX-License-Identifier: Apache-2.0
// Events of one topic: taking them in, passing them on, noticing and repairing what is missing.
//   CAST -> check -> account and cache -> forward my interval (caster)
//   frontiers -> neighbours (mesh) -> holes -> PULL (puller) -> REPAIR; comparing with random members
//   (reconciler, frontiers.cpp) finds what the mesh did not
// Verify before forwarding: a batch that came over the link of its own publisher is proven to us by that link
// and may be delivered; its signature is checked before it is passed on to anybody. Every other batch is
// checked before anything is done with it. Knows events as numbers and bytes; does not know delivery order:
// what is new is returned to the caller.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/multicast/selective/chooser.hpp"
#include "overlay/multicast/selective/courier.hpp"
#include "overlay/multicast/selective/voucher.hpp"
#include "overlay/multicast/tree/accepted.hpp"
#include "overlay/multicast/tree/caster.hpp"
#include "overlay/multicast/tree/fingers.hpp"
#include "overlay/stream/divider.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

// A batch that brought something new. Valid until the next call.
struct Arrived {
  StreamIndex stream;
  wire::BatchView batch;
  EventRef bytes;
  Fresh fresh;
  std::uint8_t hops = 0;
};

struct MulticastCounts {
  std::uint64_t received = 0, duplicates = 0, lost = 0;
};

class Multicast {
 public:
  Multicast(const MulticastContext& context, CastLedger& ledger, Rng rng);
  Multicast(const Multicast&) = delete;
  Multicast& operator=(const Multicast&) = delete;

  // The topic's roster stands: begin to keep mesh and fingers.
  void start(Time now);
  void leave(Effects& fx);
  // Begin to take events: where is asked of a member (the welcomer, if given), of others if that one has just
  // come itself; at once if there is nobody to ask.
  void take_events(Time now, std::optional<LinkId> ask, Effects& fx);
  // Before take_events: what comes early is kept for the start. Who has learnt of us may send at once, before
  // our own roster is ready.
  void expect_events(Time now) {
    if (!std::exchange(taking_, true)) taking_since_ = now;
  }
  // Before take_events: everything that members still hold is wanted, not only what comes from here on.
  void want_early(bool early = true) { want_early_ = early; }
  [[nodiscard]] bool wants_early() const { return want_early_; }
  // A replica begins with what it has stored, and is owed everything above.
  void take_all(Time now) {
    expect_events(now);
    begin(now);
  }
  void set_retention(Duration retention) {
    context_.retention = retention;
    context_.cache.retain(context_.slot, retention, context_.slabs);
  }
  void set_kept(const KeptStreams* kept) { context_.kept = kept; }
  // What members tell joiners besides where streams begin; opaque here. The greatest counts.
  struct Mark {
    std::uint64_t generation = 0, number = 0;
    auto operator<=>(const Mark&) const = default;
  };
  void raise_mark(const Mark& mark) { mark_ = std::max(mark_, mark); }
  [[nodiscard]] std::uint64_t mark() const { return mark_.number; }
  [[nodiscard]] std::uint64_t mark_generation() const { return mark_.generation; }
  // These numbers of a stream exist, somebody says: asked for unless they come.
  void expect(Time now, StreamTag tag, Seq upto);
  void stop_taking() {
    taking_ = started_ = want_early_ = false;
    ask_start_at_ = never;
  }
  [[nodiscard]] bool taking() const { return taking_; }
  [[nodiscard]] bool started() const { return started_; }  // nothing published from here on is missed

  // One of our own batches, verified by having been signed here. Null: several later starts of this identity
  // have published already, so another process uses it.
  const Arrived* publish(Time now, const wire::BatchView& batch, const EventRef& bytes, bool flood,
                         Effects& fx);
  // Own batches published before anybody was known are sent now.
  void send_waiting(Time now, Effects& fx);
  // Centralised: these events have their numbers, and go to all members that are no voters.
  void hand_on(Time now, StreamTag stream, SeqRange numbered, Effects& fx);

  // Null: nothing new in it. A bad batch closes the link.
  const Arrived* on(Time now, const LinkInfo& from, const wire::Cast& cast, const EventRef& batch, bool flood,
                    Effects& fx);
  const Arrived* on(Time now, const LinkInfo& from, const wire::Repair& repair, const EventRef& batch,
                    Effects& fx);
  // The last batch that came, new or not, if it was one that could be taken; null: it was refused.
  [[nodiscard]] const Arrived* last_seen() const { return seen_ ? &arrived_ : nullptr; }
  // Checks the signature of the last batch seen, unless that was done. False: it does not hold, and the link
  // is closed.
  bool check_seen(const LinkInfo& from, Effects& fx);
  // Whether the signature of a batch holds.
  bool verify(const wire::BatchView& batch, Effects& fx);

  // Streams that go to those who want them alone (selective.cpp). `body`: the asker's entry, merged already
  // if the message is for us.
  const Arrived* on(Time now, const LinkInfo& from, const wire::CastTo& cast, const EventRef& batch,
                    Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::News& news, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Vouch& vouch, const EventRef& body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Vouched& vouched, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Offer& offer, Effects& fx);
  // Our own entry has been made anew.
  void on_interest(Time now);
  // Of such streams, those whose frontier may have moved since clear_moved(), and what of them is lost: the
  // caller tells the delivery queue.
  [[nodiscard]] std::span<const Voucher::Moved> moved() const { return moved_; }
  void clear_moved() { moved_.clear(); }

  // A replica's store has read what somebody asked about (ReadWish of this reader).
  static constexpr ReaderId vouches{0xfffffffd};
  void on_read(Time now, const StreamSpan& span, const ReadAnswer& answer, Effects& fx);

  // Retires a stream and drops its cached events. The caller's other users of the index must forget it.
  void retire(Time now, StreamIndex stream);
  // Whether this member waits for start positions from that link.
  [[nodiscard]] bool awaits_start(LinkId from) const { return taking_ && !started_ && asked_start_ == from; }
  void on(Time now, const LinkInfo& from, const wire::Mesh& mesh, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Have& have, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Pull& pull, Effects& fx);
  // What of the last pull nothing but the store can answer: one range at a time, the others are asked for
  // again.
  struct Unread {
    StreamTag stream;
    SeqRange range;
  };
  [[nodiscard]] const std::optional<Unread>& unread() const { return unread_; }
  // Declines a PULL for lack of capacity, and tells its sender to keep asking.
  void put_off_pull(const LinkInfo& from, Effects& fx) const;
  // What was read of the store goes out as an answer to a pull.
  void send_read(LinkId to, std::span<const EventRef> batches, Effects& fx);
  void have_not(LinkId to, StreamTag stream, Seq upto, std::span<const SeqRange> ranges, Effects& fx) const;
  [[nodiscard]] StreamTag own_tag() const { return own_tag_; }
  void on(Time now, const LinkInfo& from, const wire::HaveNot& have_not, Effects& fx);
  void on(Time now, const LinkInfo&, const wire::Coming& coming, Effects&) {
    puller_.on_bulky(now, coming.bytes);
  }
  void on(Time now, const LinkInfo& from, const wire::Expired& expired, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Frontiers& frontiers, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::StartAsk& ask, Effects& fx);
  // The peer has just joined through us: nobody has learnt of it earlier. What is published from here on may
  // be on its way to it before it asks where to begin, so it is told the frontiers of this moment.
  void note_joiner(Time now, const PeerId& peer);
  // The same where we only publish: whoever begins to take events is sent ours from here on.
  void note_receiver(Time now, const PeerId& peer);
  // Calls start_at(StreamIndex, Seq) for each stream's start position.
  template <class StartAt>
  void on(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx, StartAt&& start_at) {
    if (!accept_start(now, from, tell, fx)) return;
    HaveReader reader{tell.streams};
    while (reader.next(have_entry_)) {
      if (have_entry_.tag == own_tag_) {  // nobody knows better than we what we have published
        if (const auto own = context_.streams.find(own_tag_))
          start_at(*own, context_.streams[*own].frontier());
        continue;
      }
      const Seq upto = start_of(have_entry_.tag, have_entry_.upto);
      const auto index = context_.streams.start_at(now, have_entry_.tag, upto);
      // Not the frontier: it may have joined runs that came early and still wait for their turn.
      if (!index) continue;
      voucher_.on_start(*index, upto);
      start_at(*index, upto);
      if (vouched(*index)) continue;
      if (!have_entry_.runs.empty())
        puller_.wanted(now, *index, have_entry_.runs[have_entry_.runs.size() - 1].last, from.id);
    }
    if (!tell.more) begin(now);
  }

  // Starts a stream after `upto`, unless this member was already taking events `within` ago or has some of
  // the stream. Null: nothing has changed.
  std::optional<StreamIndex> start_late_stream(Time now, StreamTag tag, Seq upto, Duration within);

  // Whether what we have can be compared with what another member has that takes events, too.
  [[nodiscard]] bool comparable() const { return running_ && context_.reliable && taking_ && started_; }
  // Which streams are compared with it: replicas have all of each, others only of those that go to everybody.
  [[nodiscard]] StreamSet::Among shared_with(const PeerId& peer) const {
    const bool both =
        context_.kept && context_.replicas->has(context_.self.id) && context_.replicas->has(peer);
    return both ? StreamSet::Among::all : StreamSet::Among::common;
  }
  // Begins to compare frontiers over the link.
  void compare(Time now, LinkId with, Effects& fx);
  // With whom to compare in this round; may also dial a member that links do not lead to.
  [[nodiscard]] std::optional<LinkId> partner(std::uint64_t round, Effects& fx);

  // A duty of ours whose child has gone or stayed silent.
  void take_over(Time now, Duty duty, Effects& fx);
  // A duty of ours was taken; counts how many hold our own batches.
  void taken(const Duty& duty, Effects& fx);
  // A member left. If it was the last other one, nobody will take what nobody has taken: publishers are told.
  void on_member_left(Time now, Effects& fx);

  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_link_down(Time now, LinkId link);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
    if (taking_ && !started_) knows_no_start(now, peer);
    caster_.on_dial_failed(now, peer, fx);
    courier_.on_dial_failed(now, peer, fx);
    hand_refused(now, fx);
  }
  void on_lag_ended(Time now, LinkId link, Effects& fx);
  void on_member_joined(Time now, const PeerId& peer, Effects& fx);
  void on_member_changed(Time now, const PeerId& peer, Effects& fx);
  void set_entry(Time now, std::optional<LinkId> entry, Effects& fx);

  [[nodiscard]] Time next_deadline() const;
  // What is given up goes to `lost`: the caller states it as a gap.
  // `answers_wait`: what was asked for has come, and is not read yet.
  void on_deadline(Time now, bool answers_wait, Effects& fx, std::vector<Puller::Lost>& lost);

  [[nodiscard]] bool uses(LinkId link) const {
    return mesh_.has(link) || fingers_.uses(link) || caster_.entry() == link;
  }
  [[nodiscard]] std::uint32_t roles(LinkId link) const;
  [[nodiscard]] const Caster& caster() const { return caster_; }
  [[nodiscard]] const Mesh& mesh() const { return mesh_; }
  [[nodiscard]] const Fingers& fingers() const { return fingers_; }
  [[nodiscard]] const Puller& puller() const { return puller_; }
  [[nodiscard]] const Voucher& voucher() const { return voucher_; }
  // The receivers that an event of ours would be for if its target were this predicate (empty: everybody).
  [[nodiscard]] const std::vector<const MemberRecord*>& wanting(const wire::EventView& event,
                                                                std::string_view where);
  // Events may go to those alone that they are for, and to replicas.
  [[nodiscard]] bool selects() const { return context_.by_interest && context_.reliable && !outside_; }
  [[nodiscard]] bool selective() const { return chooser_ && chooser_->selective(); }  // what we publish
  // The next batch published here is to be signed so that its events can go to different members.
  [[nodiscard]] bool divides() const;
  // Whether an event of this batch is for us, as our entry says. For tools.
  [[nodiscard]] bool wants(Bytes batch, Seq seq);
  [[nodiscard]] const MulticastCounts& counts() const { return counts_; }
  [[nodiscard]] std::uint64_t untaken() const;
  void check_invariants() const;

 private:
  enum class Came : std::uint8_t { fresh, duplicate, unwanted, bad };
  // Parses it and checks what must hold before anything is done with it. False: the link is closed.
  bool check_in(const LinkInfo& from, const EventRef& bytes, std::uint8_t hops, Effects& fx);
  [[nodiscard]] bool has(const wire::BatchView& batch) const;
  [[nodiscard]] bool for_all(Bytes batch) const;  // nobody has asked for less, and it names nobody
  // `listed`: as which recipient we are named, if we are.
  Came take_in(Time now, const LinkInfo& from, const EventRef& bytes, std::uint8_t hops, Effects& fx,
               const Recipient* listed = nullptr);
  // The signature of arrived_ is checked before anybody else is handed it.
  bool trusted(const LinkInfo& from, Came came, Effects& fx);
  void watch(StreamIndex stream);
  // Only some of it is for us, and the voucher finds what is missing. A replica is owed all of every stream,
  // and pulls.
  [[nodiscard]] bool vouched(StreamIndex stream) const {
    return context_.streams[stream].sparse() && !context_.kept;
  }
  void claim(Time now, StreamIndex stream, const Recipient& mine, Seq first);
  [[nodiscard]] Chooser& chooser(Seq handed_out);
  [[nodiscard]] Chooser& chooser() { return chooser(cast_upto_); }
  bool select(Time now, const CachedBatch& batch, Effects& fx);
  void hand_to_voters(Time now, Duty duty, Effects& fx);
  // handing.cpp
  [[nodiscard]] static bool in_person(const wire::BatchView& batch);  // it is for one member ...
  [[nodiscard]] bool absent(const wire::BatchView& batch) const;      // ... that has just left
  void hand_refused(Time now, Effects& fx);
  void hand_in_person(Time now, std::span<const Recipient> list, const wire::BatchView& batch, Duty duty,
                      Effects& fx);
  void not_taken(Time now, Duty duty, Effects& fx);
  void settle_own(Seq first);
  [[nodiscard]] std::size_t own_from(Seq first) const;
  void divide_own(std::span<const Chooser::Portion> runs);
  void nobody_takes(SeqRange events, Effects& fx);
  void hand_out(Time now, const wire::BatchView& batch, std::span<const Chooser::Portion> portions, Duty duty,
                Effects& fx);
  [[nodiscard]] Divider& divider();
  // vouching.cpp
  [[nodiscard]] bool knows_all(StreamIndex stream, Seq asked, Seq first_here) const;
  void vouch(Time now, const wire::Vouch& m, bool settled, Effects& fx, const ReadAnswer* read = nullptr);
  bool ask_store(Time now, const wire::Vouch& m, SeqRange range, Effects& fx);
  [[nodiscard]] Seq let_go(StreamIndex stream, Seq asked, const ReadAnswer* read) const;
  void ask_replica(const wire::Vouch& m, const MemberRecord& asker, Effects& fx);
  // orphans.cpp
  void hand_on(Time now, StreamIndex stream, Effects& fx);
  void hand_out_again(Time now, StreamIndex stream, Effects& fx);
  void offer(Time now, StreamIndex stream, Effects& fx);
  // selective.cpp
  struct Audience {  // the other members that want these events
    SeqRange events;
    std::vector<std::uint64_t> places;  // rising, never empty
  };
  [[nodiscard]] std::vector<Audience> audiences(const wire::BatchView& batch);
  void bring_again(Time now, const wire::BatchView& batch, const EventRef& bytes,
                   std::span<const Audience> audiences, Effects& fx);
  bool pass_on(std::uint8_t& hops, const LinkInfo& from, Effects& fx);
  void acknowledge(Time now, const LinkInfo& from, std::uint64_t cast, const EventRef& bytes, Effects& fx);
  [[nodiscard]] bool may_be_retired(const StreamKey& key, SeqRange run);
  [[nodiscard]] bool counts_taken() const { return context_.replicas == nullptr; }  // else replicas do
  [[nodiscard]] bool far_behind(StreamIndex stream, const wire::BatchView& batch) const;
  [[nodiscard]] std::optional<LinkId> replica_link();
  void bad_batch(const LinkInfo& from, Effects& fx);
  // starting.cpp
  bool accept_start(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx);
  [[nodiscard]] std::optional<LinkId> next_to_ask();
  bool ask_publishers(Effects& fx);
  bool reach_out(Effects& fx);
  void knows_no_start(Time now, const PeerId& peer);
  [[nodiscard]] bool asked_in_vain(const PeerId& peer) const;
  void ask_new_publisher(const LinkInfo& link, Effects& fx);
  void tell_own_start(Time now, const LinkInfo& to, bool early, Effects& fx);
  void pass_over(Time now, StreamIndex stream);
  [[nodiscard]] std::uint64_t time_of(const CachedBatch* batch) const;
  [[nodiscard]] Seq not_owed(Time now, StreamIndex stream, Duration apart) const;
  void begin(Time now);
  // Where a stream begins for us: behind what the other has, but not behind what was sent to us already, by
  // someone who knew that we want it.
  [[nodiscard]] Seq start_of(StreamTag tag, Seq told) const;
  [[nodiscard]] Seq first_held(StreamIndex stream, Seq upto, Seq from = Seq{1}) const;
  struct Answer {
    std::size_t bytes = 0;
    EventRef next;  // one behind, so that the last one can say so
  };
  bool answer_range(const LinkInfo& from, StreamIndex stream, SeqRange range, Answer& answer, Effects& fx);
  [[nodiscard]] bool may_answer(const LinkInfo& to) const;
  void announce_bulky(Time now, std::size_t bytes, Effects& fx);
  void note_frontiers(Time now, const LinkInfo& from, Bytes streams, Effects& fx);
  void send_frontier_ranges(LinkId with, StreamSet::Among among, Effects& fx);
  [[nodiscard]] Seq floor_of(StreamTag stream) const;
  void tell_expired(LinkId to, Bytes streams, Effects& fx);
  void tell_lacking(LinkId link, std::span<StreamIndex> streams, Effects& fx);
  // receipts.cpp
  void heard_taken(std::span<const SeqRange> runs, Effects& fx);
  void hand_untaken(Time now, Effects& fx);
  [[nodiscard]] bool is_alone() const {
    return !outside_ && context_.receivers().size() <= (taking_ ? 1U : 0U);
  }
  void acknowledge_alone(Time now, Effects& fx);
  void hand_to_one_that_wants(Time now, SeqRange events, const EventRef& bytes, Effects& fx);

  MulticastContext context_;
  StreamTag own_tag_;
  CastLedger& ledger_;
  Rng rng_;
  Caster caster_;
  Mesh mesh_;
  Fingers fingers_;
  Puller puller_;
  Courier courier_;
  Voucher voucher_;
  std::optional<Chooser> chooser_;       // there was a member with a predicate
  std::unique_ptr<Divider> divider_;     // events travel without those beside them
  std::vector<SeqRange> runs_, lacked_;  // of the batch at hand
  std::vector<Recipient> listed_;        // of the frame at hand
  std::vector<const MemberRecord*> wanting_;
  std::vector<Voucher::Moved> moved_;
  struct Reading {  // a question that waits for the store
    StreamSpan span;
    wire::Vouch question;  // held: as of `held`
    std::vector<std::byte> held;
    Time at{};
  };
  std::vector<Reading> readings_;
  std::uint16_t own_interest_ = 0;  // interest_tag of our entry
  AcceptedIntervals accepted_;
  Arrived arrived_;
  Trust trust_{};   // of arrived_
  CacheId cached_;  // of arrived_
  bool seen_ = false;
  std::optional<Unread> unread_;
  HaveEntry have_entry_;
  MulticastCounts counts_;
  PeerId refused_stream_;  // the publisher that the last notice `streams_full` named

  struct Own {  // one of our own batches, or a run of its events, that somebody may still have to take
    Seq first, last;
    std::uint32_t holders = 0;
    Time at{};             // published
    bool hearsay = false;  // the one holder has said so itself, and its TAKEN may come yet
  };
  Ring<Own> own_;
  Time untaken_at_ = never;  // then what nobody has taken is handed to somebody again
  Seq cast_upto_{};          // own batches up to here were sent
  bool outside_ = false;     // publishes through an entry, is no member
  bool running_ = false;
  static constexpr Duration untaken_after = std::chrono::seconds{5};  // > three tries of a part
  using Starts = std::vector<std::pair<StreamTag, Seq>>;
  [[nodiscard]] Starts starts_now(Time now) const;
  struct Joiner {
    PeerId peer;
    Time until{};
    Starts starts;
  };
  static constexpr std::size_t joiners_max = 16;  // x 16 B per stream of the topic
  static constexpr Duration joiner_life = std::chrono::seconds{5};
  std::vector<Joiner> joiners_;
  bool taking_ = false, started_ = false, want_early_ = false;
  Time taking_since_{};
  Time passed_over_at_{};  // the last stream of before our time that our start had left out
  Mark mark_;
  std::optional<LinkId> asked_start_;
  std::vector<PeerId> ignorant_;  // members that cannot tell us where we begin; until we have started
  bool publishers_asked_ = false;
  std::size_t publishers_awaited_ = 0;
  Time ask_start_at_ = never;
};

}  // namespace boato
