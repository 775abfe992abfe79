// SPDX-License-Identifier: Apache-2.0
// Subscribing. Handler style: the handler runs on the peer's delivery thread, one item at a time. Poll style:
// poll().
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// Where a subscription begins.
class Start {
 public:
  static Start now() { return {}; }
  // All others begin with what the replicas of the topic keep, say Status::live, and go on with what is
  // published. They need a topic on disk or with a total order, by its exact name.
  static Start beginning() { return Start{Kind::beginning, 0}; }
  // With the newest event of each key, or of the topic if its events have no keys; then what is new. In an
  // unreliable topic, its members supply these events.
  static Start last() { return Start{Kind::last, 0}; }
  static Start events(std::uint64_t n) { return Start{Kind::events, n}; }  // the last n of the topic
  // With this number of each publisher's stream; in a topic of order total, of the topic. Uniform topics of
  // other orders have no numbers, and refuse it.
  static Start number(std::uint64_t n) { return Start{Kind::number, n}; }
  // With the first event that was published then or later, by its publisher's clock; in a uniform topic, or
  // one of order total, with the first that its replicas decided then, by theirs.
  static Start time(WallTime t) {
    return Start{Kind::time,
                 static_cast<std::uint64_t>(std::max<std::int64_t>(t.time_since_epoch().count(), 0))};
  }
  static Start ago(Duration d) {
    return time(std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()) - d);
  }

  enum class Kind : std::uint8_t { now, beginning, number, events, time, last };
  [[nodiscard]] Kind kind() const { return kind_; }
  [[nodiscard]] std::uint64_t value() const { return value_; }

 private:
  Start() = default;
  Start(Kind kind, std::uint64_t value) : kind_{kind}, value_{value} {}
  Kind kind_ = Kind::now;
  std::uint64_t value_ = 0;
};

enum class WhenFull : std::uint8_t {
  lag,  // the subscription stops taking and catches up later from this peer's cache; what left the cache is a
        // Gap
  drop_oldest  // a Gap{overflow} instead of the oldest items
};

// When an event of a durable subscription counts as taken.
enum class Commit : std::uint8_t {
  after,   // when its handler has returned, or at the next poll(): at least once
  before,  // before it is handed out, which waits for the replicas: at most once
  manual   // by commit()
};

struct SubscribeOptions {
  // Predicate on attributes, on what boato knows of an event, and on values in payloads of JSON, such as
  // "price > 100 AND sym LIKE 'AC%'" (overlay/interest/README.md has the language); empty = everything.
  // Evaluated by this peer, before an event takes room in the queue. What it does not take is accounted for:
  // it is no gap.
  std::string where{};
  Start from = Start::now();
  std::optional<Order>
      order{};  // unset = the contract's; a weaker one may be asked, a stronger one is refused
  // Name of a cursor that the replicas of the topic keep: whoever subscribes with it, on any peer, goes on
  // where the last one was, and the last one gets Status::fenced. `from` counts where there is none yet.
  // Needs a topic on disk.
  std::string durable{};
  Commit commit = Commit::after;
  WhenFull when_full = WhenFull::lag;
  std::size_t queue_bytes_max = std::size_t{8} << 20;
  // Of a topic of order total: hands out events as they come, before it is decided what their numbers are;
  // Event::number() is 0 then. Where the decided order is another one, a Rollback says what to undo. What was
  // handed out and not undone is always the topic's order, and behind it what is not decided yet. For
  // applications that can undo, and want to show or prepare things a round trip or two earlier. Needs the
  // exact name of a topic, Start::now() and WhenFull::lag. Refused by topics of order total_causal.
  bool optimistic = false;
  // Also events whose target leaves this peer out, as far as they come here: for archives.
  bool also_for_others = false;
  bool show_filtered = false;  // hand out a Gap{not_for_you} for the events that `where` does not take
  // With Start::beginning(): reads what the reachable replicas hold, even without a quorum. Acknowledged
  // events may then be missing without a gap.
  bool from_minority = false;
  // A consumer group: the subscriptions with this name, pattern and predicate share the events. Each event
  // goes to one of them until it is committed, and the events of a key go one at a time, in order. The group
  // collects events while it has no member. `from` counts only when the group is new.
  std::string group{};
  // The handler runs on the peer's loop thread, which saves a thread switch for each event. It may then run
  // at the same time as the peer's other handlers. If it takes longer than 20 ms, another thread continues
  // the peer's work, so it may call whatever a handler may. Peer::close waits until it has returned. Needs a
  // handler, and no group.
  bool on_loop = false;
  // False: reads only the topic of exactly this name, even if the name has partitions. `also_for_others` has
  // the same effect if such a topic is declared.
  bool all_partitions = true;
};

// A handle: destruction cancels. It may outlive its Peer.
class Subscription {
 public:
  Subscription() = default;
  Subscription(Subscription&&) noexcept;
  Subscription& operator=(Subscription&&) noexcept;
  ~Subscription();

  // Poll style only (else not_allowed). Waits for one item at most `within`; an empty answer means that the
  // time is over. Errors: closed, when the peer is closed and everything has been handed out.
  Result<std::vector<Item>> poll(Duration within, std::size_t items_max = 256);
  // Readable while poll() would not wait: for epoll, libuv, asyncio. -1 with a handler. Owned by the
  // subscription.
  [[nodiscard]] int poll_fd() const;

  // Durable ones: everything handed out so far is taken, or one stream up to an event. Waits until a majority
  // of the replicas keeps it. In a consumer group, an event stands for all that were handed out up to it.
  // `within` 0 does not wait, and it is kept within a second. Errors: not_allowed
  // (not durable), timeout, fenced, closed.
  Result<void> commit(Duration within = std::chrono::seconds{5});
  Result<void> commit(const EventId& upto, Duration within = std::chrono::seconds{5});
  // A partitioned topic needs this form, because an id is unique only within Event::topic().
  Result<void> commit(std::string_view topic, const EventId& upto, Duration within = std::chrono::seconds{5});

  // Discards what is queued and continues from `to`, as a new subscription would. It needs an exact name
  // whose topic has history. It may be called from the handler. A durable subscription also moves its cursor,
  // which needs all replicas. Errors: not_allowed, no_quorum (nothing has changed after these two), timeout
  // (the cursor may still be at its old position), fenced, closed.
  Result<void> seek(Start to, Duration within = std::chrono::seconds{5});

  // Stops handing out until resume(). Nothing is lost: the subscription lags.
  void pause();
  void resume();
  // Inside its own handler: takes effect after it returns. Elsewhere: no handler runs after this returns.
  void cancel();

 private:
  friend struct SubscriptionAccess;
  std::shared_ptr<class ItemSource> state_;
};

}  // namespace boato
