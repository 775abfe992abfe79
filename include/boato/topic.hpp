// SPDX-License-Identifier: Apache-2.0
// Publishing. A Topic is a handle: it may outlive its Peer and then answers Errc::closed. Any method from any
// thread.
#pragma once

#include <boato/completion.hpp>
#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/types.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

enum class ReceiptLevel : std::uint8_t { by_contract, accepted, stored, ordered, all };

// What a publisher gets back.
struct Receipt {
  EventId id;
  ReceiptLevel reached{};  // accepted: this peer holds it; stored: so many others hold it as were asked for
  std::uint32_t stored_by = 0;   // other peers that have confirmed that they hold it
  std::uint64_t number = 0;      // ordered: committed at this place for ever
  std::uint64_t generation = 0;  // for diagnosis: which founding of the topic
  std::uint64_t lsn = 0;         // for diagnosis: which place in the domain's log
  bool duplicate = false;  // it got through only after this peer had sent it again; but see ProducerSequence
  std::optional<PeerId> taken_by{};  // Target::any: the member that the event went to in the end
};

// Who, among the members of the topic that subscribe, gets the event. Targets select, they do not hide: in
// topics on disk, and of causal or total order, all members receive it, and those it is not for leave it out.
// Attributes of members are judged when it is published, and again by each member when it is handed out.
class Target {
 public:
  using Pick = boato::Pick;
  static Target everyone() { return {}; }  // multicast
  // Unicast; no link to it is needed.
  static Target peer(const PeerId& id) { return Target{Kind::peer, {}, id, {}}; }
  // Those on whose attributes the predicate is true (Options::attributes, Peer::set_attribute), in the
  // language of SubscribeOptions::where and of at most 256 bytes: members("within(geo, circle(38.66, -9.20,
  // 500))").
  static Target members(std::string_view where) { return Target{Kind::members, {}, {}, where}; }
  // Anycast: one of them that wants the event. If it does not take it within 0.5 s or 4 round trips, the next
  // one gets it as a new event, up to three in all: at least once. In topics on disk, unreliable ones, and
  // those of causal or total order it stays with the first. nearest: by round trip, and by distance
  // (attributes lat, lon) where there is no link; least_loaded: one of the three with the lowest attribute
  // load.
  static Target any(Pick pick, std::string_view where = {}) { return Target{Kind::any, pick, {}, where}; }

  enum class Kind : std::uint8_t { everyone, peer, members, any };
  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] Pick pick() const { return pick_; }
  [[nodiscard]] const PeerId& id() const { return id_; }
  [[nodiscard]] const std::string& where() const { return where_; }

 private:
  Target() = default;
  Target(Kind kind, Pick pick, const PeerId& id, std::string_view where)
      : kind_{kind}, pick_{pick}, id_{id}, where_{where} {}
  Kind kind_ = Kind::everyone;
  Pick pick_ = Pick::random;
  PeerId id_;
  std::string where_;
};

enum class OnMinority : std::uint8_t { refuse, wait };

// Makes publishing idempotent in a totally ordered topic. The replicas remember the newest sequence of each
// name, and commit an event only if its sequence is higher. Any other event is a duplicate: its receipt has
// `duplicate` set and the number 0, and nobody gets the event. So after an unknown outcome, the same event
// may be published again at any peer. A topic remembers the 4,096 names that it has seen last.
struct ProducerSequence {
  std::string name{};          // empty: no deduplication. One process at a time may use a name.
  std::uint64_t sequence = 0;  // below 2^63; one for all events of a Topic::publish_all
  std::uint32_t epoch =
      0;  // A higher epoch starts the sequence anew, and makes all of lower ones duplicates.
};

// May be kept and reused: then publishing allocates nothing for the caller.
struct PublishOptions {
  std::vector<Attribute> attributes{};
  std::string_view key{};           // partition, last value, sticky choice; at most 255 bytes
  std::string_view content_type{};  // at most 255 bytes
  Duration ttl{};                   // 0 = as the contract retains
  // Compare and set, in topics of order total: the event is published only if the topic is at this number
  // when its turn comes, and has the next one then. Else nobody gets it, and the receipt is an error,
  // expect_failed, with Error::number where the topic is. 0: the topic has no events yet.
  std::optional<std::uint64_t> expect{};
  Target to = Target::everyone();  // any other costs a hand-over to the loop thread
  ReceiptLevel receipt = ReceiptLevel::by_contract;
  std::uint32_t copies = 0;  // stored: so many other holders (0 counts as 1)
  OnMinority on_minority = OnMinority::refuse;
  // Runs on the delivery thread, exactly once.
  std::function<void(const Result<Receipt>&)> on_receipt{};
  Duration room_within =
      std::chrono::seconds{5};  // how long publish() may wait for room; try_publish() never waits
  // In a topic with Hold::checkpoint: once this event is committed, the replicas delete the events whose
  // numbers are below this one. It has no effect if it is 0 or above the event's own number.
  std::uint64_t keep_from = 0;
  // In a reliable topic: the peer holds this event back while a subscriber lags by several MiB, so the
  // subscriber gets no gap. Later events of this peer in the topic wait behind it. A subscriber that is
  // declared dead holds nothing back. A guest must subscribe to the topic to know its subscribers.
  bool wait_for_slow = false;
  ProducerSequence producer{};
};

// An event on its way. Dropping it forgets the receipt, not the event.
class Publication {
 public:
  [[nodiscard]] const EventId& id() const { return id_; }
  // The topic that has the event. For a partitioned topic, it is the partition.
  [[nodiscard]] std::string_view topic() const;
  // Waits for the receipt. Errc::expect_failed means that the event is refused (see PublishOptions::expect).
  // After any other error (timeout, no_quorum, closed) the outcome is unknown: the event may still be
  // delivered under the same id, so publishing the content again can duplicate it.
  Result<Receipt> wait(Duration within) const;
  void wait_async(Duration within, Completion<Receipt> done) const;

 private:
  friend struct TopicAccess;
  EventId id_;
  ReceiptLevel level_ = ReceiptLevel::by_contract;
  std::uint32_t copies_ = 0;
  std::shared_ptr<struct TopicHandle> topic_;
  std::shared_ptr<class VerdictBook> verdicts_;  // of a put that its queue may refuse
};

struct Member {
  PeerId id;
  bool receives = false;  // false: only publishes or keeps it, or takes other topics of the domain alone
  std::string
      interest;  // its predicate, merged over its subscriptions; "true" = everything, "false" = nothing
  std::vector<Attribute> attributes{};  // what it says of itself; views into `memory`
  std::shared_ptr<const std::vector<std::byte>> memory{};
};

// One event of Topic::publish_all. A field that is empty has the value of the PublishOptions.
struct BatchEvent {
  Bytes payload;
  std::string_view key{}, content_type{};
  std::vector<Attribute> attributes{};
};

// A part of a totally ordered topic.
struct LogPage {
  std::vector<Event> events{};  // by rising number
  std::vector<Gap> gaps{};      // the numbers below `next` that were asked for and are no longer there
  std::uint64_t next = 0;       // the first number of the next page
  bool end = false;             // the page reaches every event that was committed before the call
};

struct LogBounds {
  std::uint64_t first = 1, last = 0;  // the retained numbers; `first` is last + 1 if there is none
  std::uint64_t checkpoint = 0;       // the newest event with PublishOptions::keep_from; 0: none is known
  // The first retained event that was committed at the given time or later, or last + 1. 0: no time was
  // given.
  std::uint64_t at_time = 0;
};

// In a partitioned topic, the key chooses an event's partition. Without a key the producer's name does, or
// else this peer's id. publish_all() needs events of one partition. read() and bounds() need a partition's
// own name.
class Topic {
 public:
  // The payload is copied before return. Waits for room only (at most options.room_within), never for
  // receivers. Accepted means: it is delivered, or reported as refused, or counted in the close report.
  // Errors: would_block (no room came: slow down), too_large and bad_name-like refusals of attributes (never
  // retry), not_allowed (the contract does not offer what the options ask for), no_such (no member is meant
  // by options.to), bad_predicate, closed.
  Result<Publication> publish(Bytes payload, const PublishOptions& options = {});
  // The same without waiting: would_block at once, and then nothing was accepted.
  Result<Publication> try_publish(Bytes payload, const PublishOptions& options = {});

  // Publishes 1 to 65,536 events in a totally ordered topic. They get adjacent numbers, or none does.
  // Together they must fit into limits.cache_bytes_max. The publication, its receipt and `keep_from` are
  // those of the last event. Errors: those of publish(); not_allowed also for `expect` and for a target.
  Result<Publication> publish_all(std::span<const BatchEvent> events, const PublishOptions& options = {});
  // Unlike other completions, `done` runs inside the call unless the events have to wait for room.
  void publish_all_async(std::span<const BatchEvent> events, const PublishOptions& options,
                         Completion<Publication> done);

  // Reads a totally ordered topic from a sequence number on. The page ends when its payloads reach
  // `bytes_max`, so it has at least one event if there is any. It does not wait for new events. Errors:
  // not_allowed, no_quorum, timeout, closed.
  [[nodiscard]] Result<LogPage> read(std::uint64_t first, std::size_t bytes_max = std::size_t{1} << 20,
                                     Duration within = std::chrono::seconds{5}) const;
  void read_async(std::uint64_t first, std::size_t bytes_max, Duration within,
                  Completion<LogPage> done) const;
  // Asks the replicas of a totally ordered topic which numbers it has. Errors: those of read().
  [[nodiscard]] Result<LogBounds> bounds(std::optional<WallTime> time = {},
                                         Duration within = std::chrono::seconds{5}) const;
  void bounds_async(std::optional<WallTime> time, Duration within, Completion<LogBounds> done) const;

  // False while a storage node runs release 0.2.0 or an earlier one. PublishOptions::producer then fails with
  // no_quorum, and publish_all() takes only 256 events, which together are as large as one payload.
  [[nodiscard]] bool deduplicates() const;
  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] std::uint32_t partitions() const;  // 0: it is a plain topic
  [[nodiscard]] const Contract& contract() const;
  // This peer's copy of the roster; O(members).
  [[nodiscard]] std::vector<Member> members() const;
  void members_async(Completion<std::vector<Member>> done) const;
  // Waits until `count` members other than this peer want events of ours.
  Result<void> wait_members(std::size_t count, Duration within);
  void wait_members_async(std::size_t count, Duration within, Completion<void> done);

 private:
  friend struct TopicAccess;
  std::shared_ptr<struct TopicHandle> handle_;
  std::shared_ptr<class PartitionRouter> router_;
};

}  // namespace boato
