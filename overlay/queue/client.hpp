// SPDX-License-Identifier: Apache-2.0
// One peer as a producer and consumer of one queue. It publishes the peer's operations, and learns their
// outcomes and its grants from a keeper. One Settle is in flight at a time, and the next gathers meanwhile.
#pragma once

#include "overlay/queue/alarm.hpp"
#include "overlay/queue/keeper_choice.hpp"

#include <deque>
#include <map>

namespace boato::queue {

// Names a request to its owner. 0: the owner wants no answer.
using Ticket = std::uint64_t;

enum class Verdict : std::uint8_t { done, fenced, unknown };

class Client {
 public:
  struct Delivered {
    Grant grant;
    EventRef memory;  // of the grant's views
  };
  // The owner takes and clears these.
  struct Output {
    std::vector<Delivered> grants;
    std::vector<std::pair<Ticket, Verdict>> answers;
    std::vector<Outcome> refused_puts;
    std::vector<SeqRange> unknown;  // own events whose outcomes no keeper can tell
  };

  explicit Client(Context context) : context_{std::move(context)} {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() = default;

  // How many more messages the peer takes now. Lower it for each grant before the next run().
  void set_demand(std::uint64_t demand);
  [[nodiscard]] std::uint64_t demand() const { return demand_; }
  // Nobody waits any more for the messages that this peer has asked for. Their grants are released: one may
  // be so late that another consumer has acknowledged its message before a new taker has asked.
  void on_withdrawn();
  // In a queue with a single active consumer: the peer has a consumer, whatever its demand.
  void set_in_line(bool in_line);
  void settle(Action action, LeaseId lease, Duration duration, Ticket ticket);
  void ack_and_put(const AckAndPut& step, Ticket ticket);
  // When it is answered, figures() include every event that was committed before this call.
  void synchronise(Ticket ticket);
  // Keeps a session for a while, so that figures() stay current.
  void watch(Time now);
  // The peer is closing. Publishes what has gathered, and gives up the credit.
  void finish();
  // After finish(): a keeper may still send grants. They count as tries unless the peer releases them.
  [[nodiscard]] bool is_finishing() const;

  void on_ordered(Time now, const OrderedNotice& ordered);
  void on_update(Time now, const PeerId& from, const EventRef& body);
  void run(Time now);
  void wake(Time at = {}) { due_.set_no_later(at); }
  [[nodiscard]] Time next_deadline() const { return due_.time(); }

  [[nodiscard]] Output& output() { return output_; }
  // A keeper serves the client, and is not behind what the client knows.
  [[nodiscard]] bool current() const {
    return keeper_.established() && stale_since_ == never && !refreshing_;
  }
  [[nodiscard]] const Figures& figures() const { return figures_; }
  // Of the queue's log. It rises when a majority of the replicas has lost its state.
  [[nodiscard]] std::uint64_t generation() const { return known_.generation; }
  // Grants for this peer that the keeper has not sent yet.
  [[nodiscard]] std::uint64_t unsent() const { return unsent_; }
  // Own events up to here have their numbers, and their outcomes are in the output.
  [[nodiscard]] Seq ordered_upto() const { return ordered_upto_; }
  [[nodiscard]] Seq decided_upto() const { return decided_upto_; }
  [[nodiscard]] const Context& context() const { return context_; }

 private:
  struct Request {
    Ticket ticket = 0;
    std::uint64_t entry = 0;
    LeaseId lease = 0;  // 0: it only waits for the operation
  };
  struct InFlight {
    Seq seq;
    std::vector<Request> requests;
  };
  struct Gathering {
    Settle settle;
    std::uint64_t leases = 0;
    std::vector<Request> requests;
  };

  [[nodiscard]] std::optional<Settle::Want> new_want() const;
  [[nodiscard]] bool is_busy(Time now) const;
  void publish_settle();
  std::optional<Seq> publish(const Operation& operation, std::vector<Request> requests);
  void follow_log(Time now);
  void decide();
  void conclude(SeqRange events, bool known);
  void check_progress(Time now);

  const Context context_;
  KeeperChoice keeper_{context_};
  Output output_;
  Alarm due_{context_, never};
  Time watched_until_{};
  bool refreshing_ = false;  // the figures are from a resting session
  bool finished_ = false;
  bool in_line_ = false, published_in_line_ = false;

  std::uint64_t demand_ = 0;
  Gathering next_;
  std::deque<InFlight> in_flight_;
  Seq last_settle_, ordered_upto_, decided_upto_;
  Seq releases_until_;                 // the first Settle after a withdrawal
  std::deque<OrderedNotice> ordered_;  // own events that are not decided
  std::multimap<Seq, Outcome> outcomes_;

  // From the keepers.
  std::uint64_t log_id_ = context_.log_id();
  LogPlace known_;
  std::deque<std::pair<std::uint64_t, std::uint64_t>> blind_;  // numbers whose outcomes were skipped
  LeaseId last_lease_ = 0;
  std::uint64_t granted_ = 0, credit_ = 0, unsent_ = 0;
  Figures figures_;
  Time stale_since_ = never, waiting_since_ = never;
};

}  // namespace boato::queue
