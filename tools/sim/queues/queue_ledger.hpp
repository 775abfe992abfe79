// SPDX-License-Identifier: Apache-2.0
// An independent account of one queue's log. It sees each event once, with the state after it, and checks:
//   lease      a message has one live lease, which ends only for a reason, and never expires early
//   final      an acknowledged or dead message never returns, and a message dies only for a reason
//   order      messages are first leased in the order of the log; in a keyed queue, one of a key at a time
//   admission  a put is refused exactly if the depth limit or its `once` key says so
//   balance    put = acked + dead + waiting + leased + delayed, and each figure is right
//   trimmed    no checkpoint releases an unsettled message
#pragma once

#include "overlay/queue/state.hpp"
#include "tools/sim/queues/test_message.hpp"

#include <functional>

namespace boato::sim {

class QueueLedger {
 public:
  using Complain = std::function<void(const char* rule, const std::string& what)>;

  struct Applied {
    Time now;                              // of the world
    std::optional<std::uint64_t> wall_us;  // empty: the clocks of the world differ
    const queue::State& state;
    const queue::LogEvent& event;
    const queue::Operation& operation;
    const queue::Changes& changes;
  };
  struct Forward {
    std::string target;
    MessageId id = 0;
    std::uint64_t position = 0;
  };
  struct Lease {
    std::uint64_t number = 0;
    MessageId id = 0;
    StreamKey holder;
    Time until;
    bool live = true, detached = false, extended = false;
    std::optional<queue::Action> settled_by{};
  };

  QueueLedger(queue::Settings settings, Duration once_for, Complain complain)
      : settings_{std::move(settings)}, once_for_{once_for}, complain_{std::move(complain)} {}

  // Returns what the event makes the queue owe to other queues.
  std::vector<Forward> add(const Applied& applied);

  [[nodiscard]] queue::LogPlace place() const { return place_; }
  [[nodiscard]] const Lease* lease(queue::LeaseId id) const;
  // The number under which the queue took the message first. 0: it never did.
  [[nodiscard]] std::uint64_t number_of(MessageId id) const;
  [[nodiscard]] std::size_t unsettled() const { return open_.size(); }

 private:
  struct Open {
    MessageId id = 0;
    std::uint64_t position = 0, tries = 0;
    std::uint64_t not_before_us = 0, dies_us = UINT64_MAX;
    bool leased = false, ever_leased = false, put_with_delay = false;
  };

  void put(const Applied& applied, const queue::Put& put);
  void settle(const Applied& applied, const queue::Settle::Entry& entry, queue::LeaseId id);
  void end_other_leases(const Applied& applied);
  void bury(const Applied& applied, const queue::Forward& letter, std::vector<Forward>& forwards);
  void grant(const Applied& applied, queue::LeaseId id);
  void check_order(std::uint64_t number, const Open& message);
  void check_totals(const Applied& applied);

  const queue::Settings settings_;
  const Duration once_for_;
  const Complain complain_;
  queue::LogPlace place_;
  std::map<std::uint64_t, Open> open_;  // by number
  std::map<MessageId, std::uint64_t> numbers_;
  std::map<queue::LeaseId, Lease> leases_;
  std::set<queue::LeaseId> live_;
  std::map<queue::OnceKey, Time> once_keys_;
  std::uint64_t put_ = 0, acked_ = 0, dead_ = 0;
};

}  // namespace boato::sim
