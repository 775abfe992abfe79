// SPDX-License-Identifier: Apache-2.0
// A peer inside this process: it owns two threads, the loop thread (protocol and sockets, never user code)
// and the delivery thread (all handlers). Any method may be called from any thread, handlers included, unless
// its comment says otherwise. No exception leaves or enters: what can fail returns a Result, and a handler
// that throws ends the program. completion.hpp has the rules for the forms that take a Completion.
#pragma once

#include <boato/completion.hpp>
#include <boato/event.hpp>
#include <boato/group.hpp>
#include <boato/inspection.hpp>
#include <boato/queue.hpp>
#include <boato/request.hpp>
#include <boato/result.hpp>
#include <boato/subscription.hpp>
#include <boato/topic.hpp>
#include <boato/types.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

enum class Role : std::uint8_t {
  full,
  guest,  // stays briefly: forwards for nobody and is nobody's neighbour by choice
};

struct Options {
  std::string name{};                              // for people; default: the first letters of the key
  std::vector<std::string> listen{"127.0.0.1:0"};  // several allowed; empty = dials only
  std::vector<std::string>
      join{};  // addresses of any peers, all retried for ever; empty = the first peer of an overlay
  std::string data_dir{};  // where the identity is kept; empty = all in memory and a new key each start
  std::string network = "default";  // the overlay's name: peers of different networks never link
  std::string network_key_file{};   // admission; empty = open overlay, on loopback only
  Role role = Role::full;
  std::vector<Attribute> attributes{};              // of this peer: lat, lon, load, site, ...; see Target
  std::size_t memory_max = std::size_t{256} << 20;  // of all queues and caches together
  // An executor that runs its task at once runs it inside the peer's loop. Such a handler must not call
  // anything that waits, because the loop would wait for itself.
  std::function<void(std::function<void()>)>
      deliver_on{};  // run handlers here, e.g. on a GUI thread; must keep order
  std::function<void(std::string_view json_line)> log{};  // default: none; the library never writes to stderr
  std::vector<std::pair<std::string, std::string>>
      set{};  // node.storage, node.site, or a key of the tables [limits], [network], [replicas] and [access]
  // A leaf routes and stores nothing for others, and does not listen. See docs/guide/devices.md.
  bool leaf = false;
  // A file of `boato invite`, or its line. It supplies the identity, the network with its key, the authority
  // and the grant, and also `name` and `join` if they are empty. One peer at a time may use it.
  std::string invitation{};
};

// What was accepted and nobody else holds. Unreliable events count only if they never left this peer.
struct CloseReport {
  std::uint64_t unsent = 0;  // events that subscribers or replicas are owed, and have not acknowledged
  std::uint64_t unstored =
      0;  // those, and the events that were published while their topic had no subscriber
  bool left_cleanly = false;
  std::vector<std::string> at_risk{};     // the topics that have no quorum of replicas without this peer
  std::vector<std::string> unfinished{};  // those of them whose hand-over to other nodes ran out of time
};

class Peer {
 public:
  // Binds and starts the threads; does not wait for others. Errors: bad_config (says which option and what to
  // do), unreachable (an address to listen on is in use), not_allowed (no network key and not on loopback).
  static Result<Peer> start(Options options);
  Peer(Peer&&) noexcept;
  Peer& operator=(Peer&&) noexcept;
  // Closes within 2 s. Never from one of its own handlers (checked).
  ~Peer();

  // Waits until joined to an overlay through any of `join`; at once if there is none. Errors: timeout,
  // unreachable (with causes).
  Result<void> ready(Duration within);
  // Empty when this peer votes again in all its topics. The next peer of a rolling restart may stop then.
  [[nodiscard]] std::vector<Recovering> recovering() const;
  [[nodiscard]] const PeerId& id() const;
  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] std::vector<std::string> addresses() const;
  // Says something else of this peer, or no more if the value is nil; members of its topics know it about a
  // second later (Target::members). Errors: too_large (all together have at most 256 bytes), bad_name,
  // closed.
  Result<void> set_attribute(const Attribute& attribute);

  // Opens a topic for publishing. With a contract, it declares the topic and waits until enough
  // replicas have accepted it. Without one, an unknown name becomes an implicit topic with the default
  // contract. An implicit topic gives way to any declaration: its handles and subscriptions go on under the
  // new contract. Errors: conflict (declared with another contract), bad_name, not_allowed (an unsupported
  // contract), timeout, no_quorum (a topic with replicas needs a majority of the storage nodes).
  // Contract::domain must name an existing topic, or the error is no_such. The new topic shares that topic's
  // order, causality, numbers, replicas and guarantees. All other contract fields must keep their defaults or
  // match that topic. A subscriber of that topic receives the events of every topic in the domain.
  // A name that ends in "/#" declares a prefix topic: the domain of every name under it that is not declared
  // already. These names need no declaration and have no state. Events are published to them, not to the
  // prefix. The name of a partitioned topic stands for all its partitions, also in subscribe(), forget() and
  // remove_topic().
  Result<Topic> topic(std::string_view name, std::optional<Contract> contract = {},
                      Duration within = std::chrono::seconds{5});
  void topic_async(std::string_view name, std::optional<Contract> contract, Duration within,
                   Completion<Topic> done);
  // Declares NAME/0 to NAME/count-1, and opens them as one topic. `within` applies to each. Errors: those of
  // topic(), bad_config (the count is not 1 to 1,024), conflict (the name has another count, or none).
  Result<Topic> partitioned_topic(std::string_view name, std::uint32_t count, Contract contract = {},
                                  Duration within = std::chrono::seconds{5});
  void partitioned_topic_async(std::string_view name, std::uint32_t count, Contract contract, Duration within,
                               Completion<Topic> done);
  // Opens an existing topic, and never creates one. It asks the neighbours about a name that it does not
  // know. Errors: no_such, bad_name, not_allowed (a reserved name), timeout, closed.
  // If a Kafka client has added partitions to a plain topic, this call opens only that first one.
  Result<Topic> find_topic(std::string_view name, Duration within = std::chrono::seconds{5});
  void find_topic(std::string_view name, Completion<Topic> found, Duration within = std::chrono::seconds{5});
  // Removes the topic everywhere, whichever peer created it. Errors: no_such, conflict (it names a domain),
  // no_quorum (as in topic()).
  Result<void> remove_topic(std::string_view name);
  void remove_topic_async(std::string_view name, Completion<void> done);
  // Every topic this peer has heard of.
  [[nodiscard]] std::vector<TopicInfo> topics() const;
  void topics_async(Completion<std::vector<TopicInfo>> done) const;
  // Only those of these names that this peer knows.
  void describe_async(std::vector<std::string> names, Completion<std::vector<TopicInfo>> done) const;

  // pattern: a name, or with `+` (one level) and `#` (the rest). A peer's own events come too. Each topic
  // keeps its own order. Poll style: take items with Subscription::poll. Errors: bad_name, not_allowed,
  // bad_predicate. A pattern can read history, or be durable, only within one prefix topic.
  Result<Subscription> subscribe(std::string_view pattern, SubscribeOptions options = {});
  // Handler style: runs on the delivery thread, or where Options::deliver_on says; never twice at a time for
  // one subscription.
  Result<Subscription> subscribe(std::string_view pattern, SubscribeOptions options,
                                 std::function<void(const Item&)> handler);
  // An empty handler means poll style. The handler may run before `done`.
  void subscribe_async(std::string_view pattern, SubscribeOptions options,
                       std::function<void(const Item&)> handler, Completion<Subscription> done);

  // Creating a group again with the same options succeeds. Errors: bad_name, conflict, and those of topic().
  Result<void> create_group(std::string_view name, GroupOptions options = {});
  // Its members get Status::closed. Errors: no_such.
  Result<void> destroy_group(std::string_view name);
  // Opens a group for sending. Errors: no_such (it was destroyed, or stays unknown for a second).
  Result<Group> group(std::string_view name);
  // Also makes this peer a member. It misses no message that is sent after the call has returned.
  Result<Group> join_group(std::string_view name, Duration within = std::chrono::seconds{10});

  // Sends a request and waits for its replies. If some but not all of them come, it returns those. Errors:
  // no_responders (without waiting for the timeout), no_quorum (the same at a peer that is cut off), timeout,
  // not_allowed (Request::fail), would_block, bad_name, too_large. A handler that calls it keeps this peer's
  // own responders from answering.
  Result<std::vector<Event>> request(std::string_view name, Bytes payload,
                                     const RequestOptions& options = {});
  // The same without waiting. Both callbacks run on the delivery thread. Unless the call fails, `on_end` runs
  // once, last, with an error if a wanted reply is missing.
  Result<void> request(std::string_view name, Bytes payload, const RequestOptions& options,
                       std::function<void(const Event&)> on_reply,
                       std::function<void(const Result<void>&)> on_end);
  // Answers the requests whose name matches the pattern, until the subscription is cancelled. The pattern's
  // first level has no wildcard. Responders with the same group share the requests. The call waits until
  // requesters can find the responder. Errors: bad_name, too_large, timeout.
  Result<Subscription> respond(std::string_view pattern, std::function<void(Request)> handler,
                               std::string group = {});
  // The same. `on_end` runs on the delivery thread if the responder ends because this peer's grant has ended.
  Result<Subscription> respond(std::string_view pattern, std::function<void(Request)> handler,
                               std::string group, std::function<void(const Error&)> on_end);

  // Has the replicas of a topic forget a durable subscription. Whoever still reads with it gets
  // Status::fenced. Errors: no_such (none has it), timeout (not all replicas have answered: one that is away
  // would bring it back).
  Result<void> forget(std::string_view topic, std::string_view durable,
                      Duration within = std::chrono::seconds{10});
  void forget_async(std::string_view topic, std::string_view durable, Duration within, Completion<void> done);

  // Opens a work queue. With options, it creates the queue unless it exists. Errors: no_such (no options, and
  // the name stays unknown for a second, or for one round of questions if `within` is shorter), conflict,
  // bad_name, bad_config, bad_predicate, no_quorum, timeout.
  Result<Queue> queue(std::string_view name, std::optional<QueueOptions> options = {},
                      Duration within = std::chrono::seconds{10});
  void queue_async(std::string_view name, std::optional<QueueOptions> options, Duration within,
                   Completion<Queue> done);
  // Removes a queue with its messages everywhere. Errors: no_such.
  Result<void> remove_queue(std::string_view name);
  void remove_queue_async(std::string_view name, Completion<void> done);
  // Every queue this peer has heard of. Only those that it replicates are measured.
  [[nodiscard]] std::vector<QueueInfo> queues() const;
  void queues_async(Completion<std::vector<QueueInfo>> done) const;

  [[nodiscard]] Topology topology() const;  // own links and views
  // Asks peer after peer for its view, at most `peers_max`, for at most `within`.
  [[nodiscard]] std::vector<Topology> survey(Duration within, std::size_t peers_max = 10000,
                                             const SurveyTopic& topic = {}) const;
  // What each replica of a topic says that it keeps, in the order of TopicInfo::replicas. Takes `within` if
  // one does not answer. Errors: no_such.
  [[nodiscard]] Result<std::vector<ReplicaInfo>> replicas(std::string_view topic,
                                                          Duration within = std::chrono::seconds{1}) const;
  // Follows the newest event of one publisher that at least half of those who know the stream have. Takes up
  // to 4 times `within`. `publisher`: how its id begins; empty if the topic has only one. Errors: no_such (no
  // such topic, nobody has published), bad_name (no id begins so, or several publishers' ids do).
  Result<EventTree> event_tree(std::string_view topic, std::string_view publisher, Duration within) const;
  // Describes how one event has reached each member of the topic, and gives a verdict for every subscriber.
  // Takes up to three times `within`. Errors: no_such (no such topic).
  Result<EventTree> trace(std::string_view topic, const EventId& event, Duration within) const;
  [[nodiscard]] std::vector<Metric> metrics() const;  // O(metrics): once per second is cheap
  [[nodiscard]] std::vector<Dropped> drops() const;   // most first; empty: nothing was dropped

  // If a topic would lose its quorum, it first has replicas moved to spare peers.
  // Graceful: refuses new events, waits until others hold what was accepted, says goodbye, stops. Waits at
  // most `within`, then stops anyway and tells what nobody else holds. wrong_thread in an own handler. A
  // second call returns the first one's report.
  Result<CloseReport> close(Duration within = std::chrono::seconds{10});

 private:
  friend struct PeerAccess;
  explicit Peer(std::unique_ptr<struct PeerImpl> impl);
  std::unique_ptr<struct PeerImpl> impl_;
};

}  // namespace boato
