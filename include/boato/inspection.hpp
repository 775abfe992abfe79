// SPDX-License-Identifier: Apache-2.0
// The results of Peer's inspection calls: the state of topics, links and single events. topology.hpp has the
// calls that describe the whole overlay.
#pragma once

#include <boato/event.hpp>
#include <boato/topic.hpp>
#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

// A peer chooses its own name, so names need not be unique.
struct NamedPeer {
  PeerId id;
  std::string name;
};

// A topic in which this peer is a replica that does not count towards a quorum yet, usually after a restart.
struct Recovering {
  std::string topic;  // Empty: the peer has not learned from a neighbour which topics exist.
  std::size_t reachable = 0, replicas = 0;
  bool progressing = false;  // False: it waits for unreachable replicas.
  std::uint64_t behind = 0;  // The number of events that it must still fetch.
};

// The part of a topic that one replica stores.
struct Kept {
  // The replica stores all events of this stream from `first` to `last`.
  struct Stream {
    PeerId publisher;
    std::uint64_t incarnation = 0, first = 0, last = 0;
  };
  // The number of the topic's replica set, which rises with each change. 0: the peer is not a replica.
  std::uint64_t configuration = 0;
  std::uint64_t events = 0;
  std::uint64_t behind = 0;     // The number of events that the replica knows of and lacks.
  std::vector<Stream> streams;  // At most 64.
};

// Consecutive events of one publisher that a peer has received, but may not deliver yet.
struct WaitingInfo {
  EventId first;
  std::uint64_t count = 0;
  // What they wait for:
  //   "seq"      an earlier event of their publisher
  //   "cause"    an event that causally precedes them
  //   "number"   their own sequence number, or an earlier one
  //   "payload"  the event that has the next sequence number
  //   "quorum"   a majority of the replicas, to number them or, in a uniform topic, to store them
  std::string why;
  std::optional<EventId> awaits;  // The event that must be delivered first, if it is known.
  std::uint64_t number = 0;       // In a total order, the next sequence number to deliver.
};

// One peer's own view of the overlay.
struct Topology {
  struct Link {
    PeerId peer;
    // Its roles: gossip neighbour, repair partner in a topic, and shortcut in a forwarding tree.
    bool active = false, mesh = false, finger = false;
    Duration rtt{0};
    std::vector<std::string> addresses;
    bool relayed = false;  // Its bytes travel through other peers.
    std::string name{};  // The other peer's name. Only Peer::topology() sets it, and only for a direct link.
  };
  // How the peer has received the event that a survey asked about.
  enum class Way : std::uint8_t {
    none,     // It is not a member of the topic, or the survey named no topic.
    member,   // It is a member, and the survey named no event.
    missing,  // It has not received the event, or has evicted it from its cache.
    own,      // It has published the event.
    tree,     // Another peer has forwarded the event to it.
    repair,   // It has fetched the event.
  };
  // How far the event has come within the peer. SubscriberVerdict follows it on to each subscription.
  enum class Fate : std::uint8_t {
    none,       // The peer does not subscribe, or the survey named no event.
    away,       // The event has not arrived.
    waits,      // The topic's order holds it back, as `waits` explains.
    delivered,  // The peer has passed it to its subscriptions.
    others,     // The peer holds it, but it does not match the peer's filters.
    passed,     // The peer neither holds nor lacks it: it was for other peers, or has left the cache.
  };
  PeerId id;
  std::string name;
  std::vector<std::string> addresses;
  std::uint32_t topics = 0;   // The number of open topics.
  std::uint32_t passive = 0;  // The number of known peers that could replace a neighbour.
  std::vector<Link> links;    // If the survey named a topic, the links have their roles in that topic.
  // The remaining fields describe the topic and the event of a SurveyTopic.
  Way way = Way::none;
  std::optional<PeerId> from;   // The sender of the first copy. Empty: there is none, or its link has ended.
  std::uint8_t hops = 0;        // With Way::tree, the number of links that the event has crossed.
  std::vector<EventId> newest;  // With Way::member, the newest event of at most 64 streams.
  Fate fate = Fate::none;
  std::optional<WaitingInfo> waits;
  Kept keeps;  // If the survey named an event, `keeps.events` is 1 at a replica that stores it.
};

struct ReplicaInfo {
  PeerId id;
  std::string name;
  bool answered = false;  // False: the replica is down or slow, and `keeps` is empty.
  Kept keeps;
};

// What a survey asks about one topic.
struct SurveyTopic {
  std::string name{};
  // The event whose path the peers describe. With the sequence number 0, they list their streams instead, in
  // the order of the publishers' ids, starting with this publisher.
  EventId event{};
  bool replicas = false;  // Asks only the topic's replicas.
};

// What has become of one event at a subscription, or at several equal subscriptions of one peer.
struct SubscriberVerdict {
  enum class Kind : std::uint8_t {
    consumed,      // The program has taken the event.
    waiting,       // The event is ready, and the program has not taken it yet.
    held_back,     // The peer waits for the event itself, or for something that must precede it.
    filtered,      // The subscription's filter or the event's target excludes it.
    before_start,  // The subscription begins after the event.
    no_right,      // The peer has no grant to read the topic.
    lost,          // The subscription will never get it, and has received a gap.
    unknown,       // The peer did not answer, or no longer knows.
  };
  NamedPeer peer;
  bool is_leaf = false;
  bool answered = false;       // False: the peer is known as a subscriber only from the topic's members.
  std::string subscription{};  // Its pattern, filter and durable name, in words. Empty without an answer.
  std::uint64_t count = 1;     // The number of subscriptions that this verdict stands for.
  Kind kind = Kind::unknown;
  std::string detail{};  // The cause, in words.
};

[[nodiscard]] std::string_view to_string(SubscriberVerdict::Kind kind);

// The path of one event, and its outcome at every subscriber.
struct EventTree {
  std::string topic;
  EventId event;
  std::vector<Topology> peers;  // The peers that have answered, leaves included.
  std::vector<SubscriberVerdict> subscribers{};
  // The other nodes that did not answer. They are not known to subscribe, but a subscription that began
  // behind a partition would be unknown too.
  std::vector<NamedPeer> silent{};
};

struct Metric {
  std::string name;  // For example "boato_events_published_total".
  std::vector<std::pair<std::string, std::string>> labels;
  double value = 0;
};

// The events, frames or requests that this peer has dropped for one reason since its start. Duplicates do not
// count.
struct Dropped {
  // One of malformed, forged, unknown_kind, no_topic, unwanted, stale, streams_full, window, hops,
  // undeliverable, put_off, late, hold_full, evicted, lost, roster_full, directory_full, views_full,
  // link_lagging, queue_full, too_large, subscription_full, topic_closed, bad_event, store_refused,
  // not_allowed, over_rate, unconfirmed, rules_full and unsigned_event. Later releases may add reasons.
  // overlay/effects/drop.hpp explains each.
  std::string reason;
  std::string topic;           // Empty: the drop concerns no topic, or one that this peer does not know.
  std::optional<PeerId> peer;  // The other end of the link, or the publisher of the dropped events.
  bool other = false;          // The table has 256 rows. This row sums up the further ones of its reason.
  std::uint64_t count = 0;
};

// One filter of the local subscriptions to a topic.
struct LocalInterest {
  std::string where;  // In canonical form. "TRUE" matches everything.
  std::uint64_t subscriptions = 0;
  // Another local filter that matches all that this one matches. This one then adds nothing to the peer's
  // interest.
  std::string covered_by;
};

// A durable subscription, as a replica stores it.
struct CursorInfo {
  std::string name;
  PeerId owner;              // The peer that has used it last.
  std::uint64_t behind = 0;  // The number of stored events that it has not committed.
  std::string queue{};       // The bound queue, or the queue of the consumer group, that reads through it.
};

// The sequencer of a totally ordered or uniform topic, as this peer knows it. The voters of a uniform topic
// number its events to agree that a majority stores them, but applications do not see those numbers.
struct OrderInfo {
  std::uint64_t number = 0;  // The highest sequence number that this peer knows of.
  std::uint64_t next = 0;    // The next number to deliver. 0: the peer does not subscribe.
  std::string waits_for;     // "number" or "payload" while events are held back, as in WaitingInfo::why.
  // The remaining fields are set only at a voter, which is a replica that takes part in numbering.
  bool voter = false;
  std::uint64_t generation = 0, epoch = 0, turn = 0;  // 0: there is none yet.
  std::optional<PeerId> holder;                       // The current leader.
  std::uint32_t reachable = 0, needed = 0;            // The reachable voters, and the size of a quorum.
  // The reachable voters whose votes count. A voter that has lost its state counts again once the others have
  // given it a new voter slot. Until then, the topic tolerates one failure less.
  std::uint32_t seated = 0;
  std::string rotation;  // The setting replicas.rotation of this voter: by-load, by-time or sticky.
};

// A topic as this peer knows it. The counters begin when the peer opens the topic.
struct TopicInfo {
  std::string name;
  Contract contract;
  bool open = false;  // This peer is a member.
  bool ready = false;
  std::uint64_t members = 0, receivers = 0, mesh = 0, streams = 0;
  std::uint64_t received = 0, held = 0, delivered = 0, duplicates = 0, lost = 0;
  std::uint64_t held_for_causes = 0;  // The held events that wait for a causal predecessor.
  std::vector<WaitingInfo> waiting;   // The first held events of at most 32 publishers.
  std::uint64_t held_for_quorum =
      0;                            // In a uniform topic, the held events that no majority is known to store.
  std::vector<PeerId> replicas;     // Only disk, totally ordered and uniform topics have replicas.
  std::uint32_t reachable = 0;      // The reachable replicas. 0 unless this peer publishes or is a replica.
  bool keeps = false;               // This peer is a replica.
  std::uint64_t kept = 0;           // The events that it stores, up to the first hole of each stream.
  std::vector<CursorInfo> cursors;  // The durable subscriptions that it stores.
  std::optional<OrderInfo> order;   // Set at a member of a totally ordered or uniform topic.
  std::uint64_t filtered = 0;       // The members that have a filter.
  bool selective = false;           // This peer sends its events only to members whose filters match.
  std::string interest;  // The filter that this peer announces: "true" for everything, "false" for nothing.
  std::vector<LocalInterest> local;
  std::vector<std::string> replica_names;  // In the order of `replicas`. The start of an id replaces a name.
  std::vector<std::string> full_replicas;  // The replicas that had no room for this peer's last events.
  // The received bytes include headers, duplicates, history and sequence numbers. The delivered bytes are
  // those of the events that a subscription has taken.
  std::uint64_t bytes_received = 0, bytes_delivered = 0, bytes_from_other_sites = 0;
  std::string unrouted;  // Why this peer receives all events although its subscriptions have filters.
};

}  // namespace boato
