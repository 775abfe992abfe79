// SPDX-License-Identifier: Apache-2.0
// The all-knowing record of a simulated world, and the rules that are judged by it: what was published, who
// was owed it, who got it. Peers never see it. Rules:
//   published   nothing is delivered that nobody published
//   content     delivered bytes are the published bytes
//   duplicate   no event is delivered twice to one start of a subscriber
//   fifo        events of one stream come in rising order, where the contract says so
//   causal      no event comes after one that it happened before, where the contract says so
//   gap         what a subscriber is told as missing was published, and does not come before or later; where
//               the contract orders, nothing is left out without being told
//   complete    reliable: at the end every correct member has every event of publishers that stayed up
//   agreement   reliable: what one correct member got, all correct members that were owed it got; uniform:
//   what
//               any process got, one that has died since as well
//   target      an event is handed out to whom it is for, and to nobody else; one for any one of several
//   members
//               reaches one as long as its publisher stays up
//   condition   an event that wants a certain number has that one; or its publisher is told that it has none,
//               and then nobody gets it
//   group       the events of a group have adjacent numbers
//   ready       at the end every subscription is ready, unless its topic lacks a quorum
//   needless    with long faults, a reported gap excuses an event only if the faults have outlasted its
//               retention, or if it has ended with its publisher or with the memory of the replicas
// and those of number_judge.hpp, where the order is total.
// Whom an event is for by what members say of themselves is who said so all the time, for `grace` before and
// after. A member with a filter is owed what the filter takes: an event that all filters take that were in
// force from its publishing on, for `grace`. What its present filter does not take the application lets go.
// A reader of the past is a subscriber of its own beside its peer's others, and correct once it is live.
// A member is correct from the notice `ready` on, while it runs and stays subscribed; it is owed what was
// published after that.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"
#include "tools/sim/oracles/aim.hpp"
#include "tools/sim/oracles/gap_ledger.hpp"
#include "tools/sim/oracles/happened_before.hpp"
#include "tools/sim/oracles/number_judge.hpp"
#include "tools/sim/oracles/verdicts.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace boato::sim {

// Which events an application wants, by the number each bears.
struct Filter {
  std::int64_t lo = std::numeric_limits<std::int64_t>::min(), hi = std::numeric_limits<std::int64_t>::max();
  [[nodiscard]] bool takes(std::int64_t x) const { return x >= lo && x < hi; }
  bool operator==(const Filter&) const = default;
};
[[nodiscard]] std::string text_of(const Filter& filter);  // as a predicate

class Ghost {
 public:
  struct EventRecord {
    std::uint64_t hash = 0;
    Time at{};
    std::int64_t x = 0;
    Aim aim{};
    std::uint32_t receptions = 0;  // copies of its bytes that reached a peer other than its publisher
    std::uint32_t deliveries = 0;  // to subscribers other than its publisher
    std::uint8_t last_hop = 0;     // of the first copy each got by the tree
    Duration last_after{0};        // until the last of those deliveries
    bool continues_group = false;
    std::uint64_t number = 0;  // in the total order, at its last delivery
    bool handed_out = false;   // to anybody
  };
  struct Stream {
    std::uint32_t topic = 0, publisher = 0;
    PeerId id;  // of the publisher
    Incarnation incarnation;
    Time ended = never;  // its publisher stopped
    std::vector<EventRecord> events;
    std::uint64_t acknowledged = 0;  // by a quorum of the replicas
  };

  static constexpr Duration soon = std::chrono::seconds{10};

  explicit Ghost(Verdicts& verdicts, Duration grace = soon, std::optional<Time> long_faults_end = {})
      : verdicts_{verdicts}, grace_{grace}, long_faults_end_{long_faults_end}, numbers_{verdicts} {}

  // `domain`: another topic, with which it shares one order and one causality, whether peers know it or not.
  std::uint32_t add_topic(TopicTag tag, const Contract& contract, TopicTag domain = {},
                          std::optional<std::uint32_t> label = {});
  void add_peer(std::uint32_t peer, const PeerId& id);

  void opened(Time now, std::uint32_t peer, std::uint32_t topic, ReaderId reader = {},
              std::size_t durable = 0);
  void ready(Time now, std::uint32_t peer, TopicTag tag, ReaderId reader = {});
  void filtered(Time now, std::uint32_t peer, std::uint32_t topic, const Filter& filter,
                ReaderId reader = {});
  void closed(Time now, std::uint32_t peer, std::uint32_t topic, ReaderId reader = {});
  void ended(Time now,
             std::uint32_t peer);  // crash or departure: sessions and streams of this start are over

  void published(Time now, std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq first,
                 std::span<const std::uint64_t> hashes, std::span<const std::int64_t> xs = {},
                 const Aim& aim = {});
  // The event just published gets this number or none.
  void expects(std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq seq, std::uint64_t only_as);
  // It wanted a certain number, and as far as anybody knows it has none.
  [[nodiscard]] bool refused(std::uint32_t topic, const StreamKey& key, Seq seq);
  [[nodiscard]] std::int64_t x_of(std::uint32_t topic, const StreamKey& key,
                                  Seq seq);  // of a published event
  [[nodiscard]] bool is_aimed(std::uint32_t topic, const StreamKey& key, Seq seq);
  // It is for nobody any more. The number it bears.
  std::int64_t withdraw(std::uint32_t peer, Incarnation incarnation, TopicTag tag, Seq seq);
  void said(Time now, std::uint32_t peer, std::int32_t says);  // of itself
  // What became of a delivery: how many of its events were new, and when the first was published.
  struct Heard {
    std::uint32_t fresh = 0;
    Time published{};
    std::uint32_t publisher = 0;
    bool own = false, early = false;
    bool first = false;  // nobody had been handed it before
  };
  // It is handed out in a weaker order than the topic's, perhaps before its turn: whatever the peer publishes
  // next comes after it.
  void glimpsed(std::uint32_t peer, const Delivery& delivery);
  [[nodiscard]] bool is_glimpse(TopicTag topic, Order order, ReaderId reader) const;
  // `for_us`: whether the peer takes each for its own; none: it was not asked.
  using ForUs = std::function<bool(const wire::EventView&)>;
  Heard delivered(Time now, std::uint32_t peer, const Delivery& delivery, const ForUs& for_us = {});
  void gap(Time now, std::uint32_t peer, const GapNotice& gap);
  void not_for(Time now, std::uint32_t peer, const GapNotice& gap);  // says its peer, who leaves them out
  void ordered(Time now, std::uint32_t peer, Incarnation incarnation, const OrderedNotice& ordered);
  // A gap with a period, for one reader or the live subscription. Without `reader`, it is for all of them.
  void period(Time now, std::uint32_t peer, TopicTag tag, Time since, std::optional<ReaderId> reader = {});
  // The events just published, from `first` on, form a group.
  void grouped(std::uint32_t peer, TopicTag tag, Seq first);
  void acknowledged(std::uint32_t topic, const StreamKey& key, Seq upto);
  // A replica has lost its copy. `quorum` of them acknowledge an event; a recovery counts as a quorum of 1.
  void lost_copy(Time now, std::uint32_t topic, std::size_t quorum) {
    topics_[topic].lost_copies.emplace_back(now, quorum);
  }
  // The peer is a replica of a topic in memory whose replicas have changed.
  void new_replica(std::uint32_t topic, std::uint32_t peer) { topics_[topic].new_replicas.push_back(peer); }
  [[nodiscard]] bool is_undecided(std::uint32_t topic) const { return topics_[topic].undecided; }
  void refounded(TopicTag tag);
  // The peer is told that it follows the numbers of an older founding now: it is correct from its next
  // `ready`.
  void overruled(std::uint32_t peer, TopicTag tag);
  // Uniform, in memory: so many replicas have lost what they held at once that events published before are
  // owed to nobody.
  void forgot(Time now, TopicTag tag);
  [[nodiscard]] bool has_forgotten(TopicTag tag) const;
  // Too few run of those who number its events: what nobody got is owed to nobody.
  void undecided(TopicTag tag);
  void received(std::uint32_t peer, TopicTag tag, Bytes batch);

  // Since when the peer subscribes to the topic, an index; never: it does not.
  [[nodiscard]] Time subscribed_since(std::uint32_t peer, std::uint32_t topic) const {
    const std::uint32_t session = session_of(peer, topic);
    return session == none ? never : sessions_[session].opened;
  }
  // By its present filter; true if it has none.
  [[nodiscard]] bool takes(std::uint32_t peer, std::uint32_t topic, std::int64_t x) const {
    const std::uint32_t session = session_of(peer, topic);
    return session != none &&
           (sessions_[session].filters.empty() || sessions_[session].filters.back().second.takes(x));
  }
  // Calls f(peer) for each member that was ready for the topic before that moment and has stayed until now.
  template <class F>
  void each_correct(std::uint32_t topic, Time at, F&& f) const {
    for (const std::uint32_t i : topics_[topic].sessions)
      if (sessions_[i].ended == never && sessions_[i].ready < at) f(sessions_[i].peer);
  }

  // The reader got a gap for the event when that was older than the retention. A returning publisher may
  // still store it.
  [[nodiscard]] bool reported_beyond_retention(std::uint32_t peer, std::uint32_t topic, const StreamKey& key,
                                               Seq seq, ReaderId reader);
  // Whether the session of this peer in a topic that is open has had the event.
  [[nodiscard]] bool got(std::uint32_t peer, std::uint32_t topic, const StreamKey& key, Seq seq,
                         ReaderId reader = {});

  // Judges `complete` and `agreement`.
  void judge(Time now);

  [[nodiscard]] const std::vector<Stream>& streams() const { return streams_; }
  [[nodiscard]] std::uint64_t events() const { return events_; }
  [[nodiscard]] std::uint64_t causal_events() const { return causal_events_; }  // of causal topics
  [[nodiscard]] std::uint64_t deliveries() const { return deliveries_; }
  [[nodiscard]] std::uint64_t duplicates() const { return duplicates_; }
  [[nodiscard]] std::uint64_t gaps() const { return gaps_; }  // events that peers reported as missing
  [[nodiscard]] std::uint64_t early() const {
    return early_;
  }  // delivered though published before the subscription
  [[nodiscard]] std::uint64_t owed() const { return owed_; }  // by judge: pairs of event and member
  [[nodiscard]] std::uint64_t lost() const { return lost_; }  // by judge: of those, not delivered
  [[nodiscard]] std::uint64_t late() const { return late_; }  // by judge: of those, not within `soon`
  // By judge: the least share of an event's subscribers that had it within `soon`; 1 if nobody was owed any.
  [[nodiscard]] double reached_least() const { return reached_least_; }
  // By judge: `lost`, and the events that no correct member got because their publisher stopped.
  [[nodiscard]] std::uint64_t missed() const { return missed_; }
  [[nodiscard]] std::uint64_t ordered_events() const { return numbers_.receipts(); }
  [[nodiscard]] std::uint64_t unready() const { return unready_; }  // by judge: members never told `ready`

 private:
  struct Topic {
    TopicTag tag;
    Contract contract;
    std::vector<std::uint32_t> sessions;
    HappenedBefore before{};  // of causal topics
    bool undecided = false;
    Time forgot{};            // see forgot()
    bool aimed = false;       // some events are for some members only
    std::uint32_t order = 0;  // the topic whose causality and numbers it has: itself, or that of its domain
    std::vector<std::pair<Time, std::size_t>> lost_copies{};  // when, and the quorum then
    std::vector<std::uint32_t> new_replicas{};
    std::uint32_t label = 0;  // its number in traces and violations
    [[nodiscard]] bool causal() const {
      return contract.order == Order::causal || contract.order == Order::total_causal;
    }
    // As many replicas as acknowledge an event have lost their copies since then.
    [[nodiscard]] bool has_lost_quorum_since(Time since) const;
    [[nodiscard]] bool by_number() const;  // events go out in the order of the voters' log
  };
  struct Session {
    std::uint32_t peer = 0, topic = 0;
    Time opened{}, ready = never, ended = never;
    std::vector<std::pair<Time, Filter>> filters{};  // since when; none: everything
    ReaderId reader{};
    std::size_t durable = 0;  // The sessions of one durable subscription share this number.
    GapLedger gaps{};
  };
  struct Bits {
    std::vector<std::uint64_t> words;
    [[nodiscard]] bool has(std::uint64_t i) const {
      return i / 64 < words.size() && (words[i / 64] >> (i % 64) & 1) != 0;
    }
    void set(std::uint64_t i) {
      if (i / 64 >= words.size()) words.resize(i / 64 + 1);
      words[i / 64] |= std::uint64_t{1} << (i % 64);
    }
  };
  // What one session got of one stream.
  struct Got {
    Bits all, late, missing;      // by number; late: not within `soon`; missing: told as a gap
    std::uint64_t last = 0;       // delivered or told as missing
    NumberJudge::Place number{};  // of the last delivery
  };
  static constexpr std::uint32_t none = ~std::uint32_t{0};

  [[nodiscard]] std::int32_t says(std::uint32_t peer) const;
  [[nodiscard]] bool is_meant(std::uint32_t peer, const EventRecord& event, Time until) const;
  [[nodiscard]] bool owes(const Session& session, const EventRecord& event, Time now) const;
  [[nodiscard]] std::uint32_t topic_of(TopicTag tag) const;
  [[nodiscard]] HappenedBefore& before(std::uint32_t topic) { return topics_[topics_[topic].order].before; }
  // Where a session stands in the causality of its topic: one place for all that a peer reads of a domain.
  [[nodiscard]] std::uint32_t place_of(std::uint32_t session) const {
    const Session& s = sessions_[session];
    return topics_[s.topic].order == s.topic ? session : ~s.peer;
  }
  [[nodiscard]] std::uint32_t session_of(std::uint32_t peer, std::uint32_t topic, ReaderId reader = {}) const;
  [[nodiscard]] std::uint32_t stream_of(std::uint32_t topic, const PeerId& publisher,
                                        Incarnation incarnation);
  [[nodiscard]] std::string name(const Stream& stream, std::uint64_t seq) const;
  [[nodiscard]] bool anybody_got(const Topic& topic, std::uint32_t stream, std::uint64_t seq) const;

  struct Condition {
    std::uint64_t only_as = 0;
    std::optional<std::uint64_t> refused{};  // its publisher was told: in this generation of numbers
    bool seen = false;                       // somebody got it
    bool open = false;                       // two foundings met, and each has judged it
  };
  void judge_condition(Time now, const NumberJudge::Event& event, const NumberJudge::Place& place);
  void judge_numbers(Time now);
  void judge_readiness(Time now);
  // A gap with a period reaches the oracle after the deliveries of its step, so skipped events wait for the
  // end.
  [[nodiscard]] bool judges_later(std::uint32_t session, const NumberJudge::Event& skipped) {
    if (long_faults_end_) skipped_.emplace_back(session, skipped);
    return long_faults_end_.has_value();
  }
  [[nodiscard]] Time reported_at(const Session& session, const NumberJudge::Event& event) const;
  // The subscription has lost an event that was published since then: this one, or a link in a chain of
  // causes.
  [[nodiscard]] bool has_lost_since(std::uint32_t session, const NumberJudge::Event& event, Time now) const;
  [[nodiscard]] bool is_excused(const Session& session, const NumberJudge::Event& event) const;
  [[nodiscard]] bool got(std::uint32_t session, const NumberJudge::Event& event) const;

  Verdicts& verdicts_;
  Duration grace_;
  std::optional<Time> long_faults_end_;
  NumberJudge numbers_;
  std::vector<Topic> topics_;
  std::vector<Session> sessions_;
  std::vector<std::vector<std::uint32_t>> open_;                  // sessions of each peer
  std::vector<PeerId> ids_;                                       // of the peers, the latest
  std::vector<std::vector<std::pair<Time, std::int32_t>>> says_;  // by peer: since when, what
  std::vector<Stream> streams_;
  // Looked up only, never walked: their order reaches nothing.
  std::unordered_map<std::uint64_t, std::uint32_t> peer_by_place_;
  std::unordered_map<std::uint64_t, std::vector<std::uint32_t>> streams_by_key_;
  std::unordered_map<std::uint64_t, Got> got_;  // by session and stream
  std::map<NumberJudge::Event, Condition> conditions_;
  std::vector<std::pair<std::uint32_t, NumberJudge::Event>> skipped_;  // with their sessions
  std::vector<std::uint64_t> hashes_;
  std::uint64_t events_ = 0, causal_events_ = 0, deliveries_ = 0, duplicates_ = 0, gaps_ = 0, owed_ = 0,
                lost_ = 0, late_ = 0, missed_ = 0, unready_ = 0, early_ = 0;
  double reached_least_ = 1;
};

// Of everything in an event that the application sees.
[[nodiscard]] std::uint64_t content_hash(const wire::EventView& event);

}  // namespace boato::sim
