// SPDX-License-Identifier: Apache-2.0
// What a machine may answer with: send, deliver, persist, read, dial, close, note, drop. A handler only
// appends; nothing happens before drain. Timers are not effects (each machine answers next_deadline()).
#pragma once

#include <boato/types.hpp>

#include "overlay/base/slab.hpp"
#include "overlay/base/stream_index.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/effects/close_reason.hpp"
#include "overlay/effects/drop.hpp"
#include "overlay/effects/note.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/effects/persist.hpp"
#include "overlay/wire/codec.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace boato {

// One frame for one link: the envelope lies in the turn's arena, the body is shared.
struct Send {
  LinkId link;
  Flow flow{};
  std::uint32_t offset = 0, size = 0;  // of the envelope in the arena
  EventRef body;
  bool is_joined = false;     // The body has several batches, which the receiver may read.
  std::uint16_t wait_ms = 0;  // The frame may wait so long for other frames on its link.
};

// Events of one batch for the application, in the order that the topic's contract promises, or in a weaker
// one for those who asked for that.
struct Delivery {
  TopicTag topic;
  StreamIndex stream{};     // its number here, until the stream is closed; of a reader none
  EventRef batch;           // a whole batch; parses (checked on arrival)
  std::uint16_t index = 0;  // of the first event for the application
  std::uint16_t count = 0;
  std::uint8_t hops = 0;  // links it crossed; 0 for own events
  Order order = Order::fifo;
  ReaderId reader{};  // only for this reader of the past; zero: for all others
  // Of the first, in the topic's total order. In a uniform topic, of which only a reader has it, its place
  // for a cursor. 0: it has none.
  std::uint64_t number = 0;
  std::uint64_t generation = 0;  // of the voters' log that gave it
};

enum class GapReason : std::uint8_t { lost, expired, overflow, refused, not_for_you, repeated };

// Events [first, last] of one stream that will not come.
struct GapNotice {
  TopicTag topic;
  PeerId publisher;  // zero: the stream is known by its tag alone
  Incarnation incarnation;
  Seq first, last;
  GapReason reason{};
  Order order = Order::fifo;  // both as in Delivery
  ReaderId reader{};
  bool by_number = false;        // of no stream: numbers [first, last] of the topic's total order
  std::uint64_t generation = 0;  // of those numbers; 0: not known
};

// What happened to a topic that the application has opened.
struct TopicNotice {
  enum class Kind : std::uint8_t {
    opened,         // a pattern matched a topic that was not open here: its name is in `text`
    ready,          // nothing published from here on is missed
    lagging,        // this peer is behind by `number` events and catches up
    refused,        // another founding of the same name won: `text` says which contract
    member_joined,  // `peer` is in the roster with a new entry
    member_left,
    no_quorum,    // for a while too few replicas are reachable: `number` are, `text` says who is missing
    quorum_back,  // enough are
    live,         // `reader` has handed out the past, what follows is new
    fenced,       // `reader`'s cursor has a newer owner: `peer`. Nothing more comes
    saved,        // a quorum keeps `reader`'s cursor as it was at save `number`
    unordered,    // a pattern matched a topic, `text`, whose contract does not give the order asked for
    renumbered,   // the total order begins again at 1: `text` says why
    untaken,  // our own event `number` is for one of several members, and the first, `peer`, did not take it:
              // publish it again for the others
    moved,    // the topic has another contract and stays open: `text` says why; `number` is 1 if it was
              // implicit
    reconfigured,  // the topic has `number` replicas now
    over_limit,    // no room for the topic `text`; `number` is 1 if the directory is full
    unsupported,   // the topic `text` needs a later release
    streams_full,  // events of `peer` were dropped, because the topic has too many streams
    resent,        // own events up to `number` that no quorum had acknowledged were sent again
    reader_limit,  // `reader` loses events or cannot start: `text` names the limit
    no_room,       // own events up to `number` get no receipt: `text` names the stream limit
    ended,         // an implicit topic was released, because nobody uses it
    rerouted,  // the new record `text` is a prefix topic or lies under one: names may have another carrier
    copy_deleted,  // this peer was replaced as a replica of `text`, and has deleted its copy
    forked,        // this voter has given up a log that contradicts the elected one: `text` says so
    // Unknown events may be lost since the wall-clock time `number`. Without a topic, they are of any
    // pattern. With `peer`, they were in that peer's older declaration.
    absent,
    overruled,  // this peer stored the topic under a declaration that has lost to the older one of `peer`
    accepted,   // the outbox has synced the own events up to `number`
    outranked,  // an earlier run of this peer had the higher incarnation or rank `number`
    contested,  // `peer` has sent other bytes under the ID of a stored event, and gets no receipts
    given_up,   // own events up to `number` have left the cache, and those without a receipt get none
  };
  Kind kind{};
  TopicTag topic;
  PeerId peer;
  std::uint64_t number = 0;
  std::string text;  // rare notices only
  ReaderId reader{};
  std::size_t deliveries_before = 0;  // deliveries and gaps of the same drain; Effects::tell sets it
};

// One of our own batches has been taken by `holders` distinct other peers. Zero: there is no other member to
// take it.
struct TakenNotice {
  TopicTag topic;
  Seq first, last;  // of our own stream
  std::uint32_t holders = 0;
  std::uint32_t replicas =
      0;  // in the configuration under which `holders` was counted; 0: the topic has none

  // The receipt levels `stored` and `all` hold.
  [[nodiscard]] bool stored() const { return holders > replicas / 2; }
  [[nodiscard]] bool on_all_replicas() const { return replicas > 0 && holders >= replicas; }
};

// Own events have their place in the topic's total order, for ever.
struct OrderedNotice {
  TopicTag topic;
  Seq first, last;                        // of our own stream
  std::uint64_t number = 0;               // of `first`; those behind have the next ones
  std::uint64_t generation = 0, lsn = 0;  // of the voters' log, for diagnosis
  // `first` alone has none and will not be handed out by number: it expected another than `number`, which is
  // the one that came next.
  bool refused = false;
};

struct DialWish {
  PeerId peer;  // all zero: whoever answers there
  wire::AddressList addresses;
  bool awaited = false;    // an event waits for this link: it comes before links that are good to have
  bool vacant = false;     // set by the host in a failed dial: each address refused, or another peer answered
  bool paced = false;      // the caller spaces its retries itself, so the dialer adds no backoff
  bool relayable = false;  // the peer accepts relayed links, so it can be reached without addresses
  bool is_likely_alive = false;  // there is news of the peer, so earlier failures do not limit the search
  std::uint32_t attempt = 0;     // set by the core; the host returns it in a failed dial
  wire::RelayHints relays{};     // as the peer's record names them
  // If not 0, the host connects from this port while the peer connects to it. No failure is reported.
  std::uint16_t punch_port = 0;
  bool responds = false;  // this end of a punched connection answers the handshake
};

class Effects {
 public:
  // Encodes once for every link in `to`. The body follows the envelope on the wire and is not copied here.
  template <wire::Message M>
  void send(std::span<const LinkId> to, Flow flow, const M& envelope, const EventRef& body = {}) {
    if (to.empty()) return;
    const std::uint32_t offset = used_;
    for (std::size_t room = 512;; room *= 4) {  // warm: the first size fits and nothing grows
      if (arena_.size() < offset + room) arena_.resize(offset + room);
      const auto size = wire::encode(envelope, std::span{arena_}.subspan(offset, room));
      if (!size) continue;
      used_ += static_cast<std::uint32_t>(*size);
      break;
    }
    for (LinkId link : to) {
      own_ += link == LinkId{} ? 1 : 0;
      sends_.push_back({link, flow, offset, used_ - offset, body});
    }
  }
  template <wire::Message M>
  void send(LinkId to, Flow flow, const M& envelope, const EventRef& body = {}) {
    send(std::span{&to, 1}, flow, envelope, body);
  }
  // For a routine frame without a body. It may wait for up to `wait` in the digest of its link.
  template <wire::Message M>
  void send_within(std::chrono::milliseconds wait, LinkId to, Flow flow, const M& envelope) {
    send(to, flow, envelope);
    sends_.back().wait_ms = static_cast<std::uint16_t>(wait.count());
  }
  void send_encoded(LinkId to, Flow flow, Bytes envelope) {
    const auto size = static_cast<std::uint32_t>(envelope.size());
    if (arena_.size() < used_ + size) arena_.resize(used_ + size);
    std::ranges::copy(envelope, arena_.begin() + used_);
    sends_.push_back({to, flow, std::exchange(used_, used_ + size), size, {}});
  }
  void deliver(Delivery d) { deliveries_.push_back(std::move(d)); }
  void deliver(const GapNotice& gap) { gaps_.push_back({deliveries_.size(), gap}); }
  void tell(TopicNotice notice) {
    notice.deliveries_before = deliveries_.size() + gaps_.size();
    notices_.push_back(std::move(notice));
  }
  void taken(const TakenNotice& taken) { taken_.push_back(taken); }
  void ordered(const OrderedNotice& ordered) { ordered_.push_back(ordered); }
  void persist(Persist batch) { persists_.push_back(std::move(batch)); }
  void read(ReadWish wish) { reads_.push_back(std::move(wish)); }
  void dial(const DialWish& wish) { dials_.push_back(wish); }
  void close(LinkId link, CloseReason why) { closes_.push_back({link, why}); }
  void note(const Note& n) { notes_.push_back(n); }
  void count(Counter counter, std::uint64_t n = 1) { notes_.push_back({counter, n}); }
  // Wherever something that came, was asked for or should go out is let go. Costs nothing until then.
  void drop(DropReason reason, TopicTag topic, const PeerId& peer, std::uint64_t n = 1) {
    drops_.push_back({reason, topic, peer, n});
  }

  // Bytes that break a rule (malformed), or a signature that does not hold (forged): the link ends.
  void refuse(DropReason why, LinkId link, const PeerId& peer, TopicTag topic = {}) {
    count(why == DropReason::forged ? Counter::signatures_bad : Counter::frames_malformed);
    drop(why, topic, peer);
    close(link, CloseReason::protocol);
  }

  // What was said to link zero is for this peer itself (a replica that reads its own store): taken out, to be
  // heard in the same turn.
  struct Own {
    std::vector<std::byte> envelope;
    EventRef body;
  };
  [[nodiscard]] bool speaks_to_self() const { return own_ > 0; }
  [[nodiscard]] std::vector<Own> take_own() {
    std::vector<Own> own;
    std::erase_if(sends_, [&](Send& s) {
      if (s.link != LinkId{}) return false;
      const Bytes bytes = envelope(s);
      own.push_back({{bytes.begin(), bytes.end()}, std::move(s.body)});
      return true;
    });
    own_ = 0;
    return own;
  }

  [[nodiscard]] bool empty() const {
    return sends_.empty() && deliveries_.empty() && gaps_.empty() && notices_.empty() && taken_.empty() &&
           ordered_.empty() && persists_.empty() && reads_.empty() && dials_.empty() && closes_.empty() &&
           notes_.empty() && drops_.empty();
  }
  [[nodiscard]] Bytes envelope(const Send& s) const { return Bytes{arena_}.subspan(s.offset, s.size); }
  [[nodiscard]] std::vector<DialWish>& dials() { return dials_; }
  // For the core, which carries out the sends and closes of relayed links itself.
  [[nodiscard]] std::vector<Send>& pending_sends() { return sends_; }
  [[nodiscard]] std::vector<std::pair<LinkId, CloseReason>>& pending_closes() { return closes_; }

  // Hands every effect over in order, then clears; a warm turn allocates nothing. The host offers
  //   on_send(LinkId, Flow, Bytes envelope, EventRef body), on_deliver(Delivery&&), on_gap(GapNotice),
  //   on_notice(TopicNotice&&), on_taken(TakenNotice), on_dial(DialWish), on_close(LinkId, CloseReason),
  //   on_note(Note), on_drop(Drop); if the peer has a store, on_persist(Persist&&), on_read(ReadWish); and if
  //   it publishes in totally ordered topics, on_ordered(OrderedNotice).
  // Gaps and deliveries keep their order. The host must not call into the core from inside.
  template <class Host>
  void drain(Host&& host) {
    for (Send& s : sends_) host.on_send(s.link, s.flow, envelope(s), std::move(s.body));
    // A gap precedes the events that have waited for the missing ones. That of another log follows `moved`.
    const auto is_gap = [](const TopicNotice& n) {
      return n.kind == TopicNotice::Kind::absent && (n.reader != ReaderId{} || n.peer == PeerId{});
    };
    for (const TopicNotice& n : notices_)
      if (is_gap(n)) host.on_notice(TopicNotice{n});
    std::size_t gap = 0;
    for (std::size_t i = 0; i <= deliveries_.size(); ++i) {
      for (; gap < gaps_.size() && gaps_[gap].first <= i; ++gap) host.on_gap(gaps_[gap].second);
      if (i < deliveries_.size()) host.on_deliver(std::move(deliveries_[i]));
    }
    for (TopicNotice& n : notices_)
      if (!is_gap(n)) host.on_notice(std::move(n));
    for (const TakenNotice& t : taken_) host.on_taken(t);
    if constexpr (requires { host.on_ordered(OrderedNotice{}); })
      for (const OrderedNotice& o : ordered_) host.on_ordered(o);
    if constexpr (requires { host.on_persist(Persist{}); }) {
      for (Persist& p : persists_) host.on_persist(std::move(p));
      for (const ReadWish& r : reads_) host.on_read(r);
    } else {
      BOATO_CHECK(persists_.empty() && reads_.empty());  // who has no store is no replica
    }
    for (const DialWish& d : dials_) host.on_dial(d);
    for (const auto& [link, why] : closes_) host.on_close(link, why);
    for (const Note& n : notes_) host.on_note(n);
    for (const Drop& d : drops_) host.on_drop(d);
    clear();
  }
  void clear() {
    sends_.clear();
    deliveries_.clear();
    gaps_.clear();
    notices_.clear();
    if (notices_.capacity() > 64) notices_.shrink_to_fit();  // a mass death tells thousands at once
    taken_.clear();
    ordered_.clear();
    persists_.clear();
    reads_.clear();
    dials_.clear();
    closes_.clear();
    notes_.clear();
    drops_.clear();
    used_ = own_ = 0;
  }
  [[nodiscard]] std::span<const Send> sends() const { return sends_; }
  [[nodiscard]] std::span<const Persist> persists() const { return persists_; }
  [[nodiscard]] std::span<const Delivery> deliveries() const { return deliveries_; }
  [[nodiscard]] std::span<const std::pair<LinkId, CloseReason>> closes() const { return closes_; }
  [[nodiscard]] std::span<const Note> notes() const { return notes_; }
  [[nodiscard]] std::span<const Drop> drops() const { return drops_; }

 private:
  std::vector<std::byte> arena_;
  std::uint32_t used_ = 0, own_ = 0;
  std::vector<Send> sends_;
  std::vector<Delivery> deliveries_;
  std::vector<std::pair<std::size_t, GapNotice>> gaps_;  // the delivery each comes before
  std::vector<TopicNotice> notices_;
  std::vector<TakenNotice> taken_;
  std::vector<OrderedNotice> ordered_;
  std::vector<Persist> persists_;
  std::vector<ReadWish> reads_;
  std::vector<DialWish> dials_;
  std::vector<std::pair<LinkId, CloseReason>> closes_;
  std::vector<Note> notes_;
  std::vector<Drop> drops_;
};

}  // namespace boato
