// SPDX-License-Identifier: Apache-2.0
// Compares what clients were told with the ledgers of the logs (queue_ledger.hpp has further rules):
//   snapshot   all keepers have the same state at the same place, restored or not
//   payload    a consumer gets the bytes that were put
//   grant      a client gets a lease only once, and only its own
//   answer     a put with a receipt is in the queue, a refused one is not, and a settlement did what it says
//   forward    a dead letter, a result or a fed event arrives exactly once, and is not trimmed before
//   log        the log keeps its generation and needs no salvage
// A queue that may have lost its majority is excused from all rules but the first two.
#pragma once

#include "overlay/queue/client.hpp"
#include "tools/sim/oracles/verdicts.hpp"
#include "tools/sim/queues/queue_ledger.hpp"
#include "tools/sim/queues/queue_plan.hpp"

#include <deque>

namespace boato::sim {

class QueueOracle {
 public:
  using Counts = std::map<std::string, std::uint64_t>;

  // `clock` returns the time of the world.
  QueueOracle(const QueuePlan& plan, Verdicts& verdicts, std::function<Time()> clock);
  QueueOracle(const QueueOracle&) = delete;
  QueueOracle& operator=(const QueueOracle&) = delete;
  ~QueueOracle() = default;

  [[nodiscard]] std::size_t index_of(std::string_view name) const;
  [[nodiscard]] MessageId new_id() { return ++last_id_; }
  [[nodiscard]] static MessageId fed_id(std::size_t queue, std::uint64_t seq) {
    return (queue + 1) << 32 | seq;
  }
  // Whether the binding takes this fed event.
  [[nodiscard]] static bool is_wanted(MessageId id) { return id % 4 != 0; }
  void excuse(std::size_t queue) { books_[queue].excused = true; }
  [[nodiscard]] bool excused(std::size_t queue) const { return books_[queue].excused; }
  void count(const char* what) { ++counts_[what]; }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  void complain(std::size_t queue, const char* rule, const std::string& what);

  // From keepers.
  void on_applied(std::size_t queue, std::uint64_t wall_us, const queue::State& state,
                  const queue::LogEvent& event, const queue::Changes& changes);
  void on_warning(std::size_t queue, std::string_view event);
  // From clients. `number` is 0 if the receipt names none.
  void on_receipt(std::size_t queue, MessageId id, std::uint64_t number);
  void on_refusal(std::size_t queue, MessageId id);
  // `id` is empty if the message is none that was sent.
  void on_grant(std::size_t queue, const StreamKey& client, queue::LeaseId lease,
                std::optional<MessageId> id);
  void on_verdict(std::size_t queue, queue::LeaseId lease, MessageId id, queue::Action action,
                  queue::Verdict verdict);

  // Its producer has a receipt, and a consumer was told that its acknowledgement counts.
  [[nodiscard]] bool went_through(std::size_t queue, MessageId id) const;
  // When a keeper last applied an event that no keeper had applied.
  [[nodiscard]] Time progress_at(std::size_t queue) const { return books_[queue].progress_at; }
  void judge_end();

 private:
  struct Book {
    QueueLedger ledger;
    bool excused = false;
    Time progress_at{};
    std::map<std::pair<std::uint64_t, queue::LogPlace>, std::uint64_t> digests{};  // by origin and place
    std::map<MessageId, std::uint64_t> receipts{};
    std::set<MessageId> refused{}, acknowledged{};
    std::set<std::pair<StreamKey, queue::LeaseId>> grants{};
  };
  struct Owed {
    std::size_t source = 0;
    std::uint64_t position = 0;
    bool arrived = false;
  };

  void complain_unless_excused(std::size_t queue, const char* rule, const std::string& what);
  void count_event(const queue::Operation& operation, const queue::Changes& changes);
  void check_arrival(std::size_t queue, const queue::Put& put, std::uint64_t number);
  void check_forwards_kept(std::size_t queue, const queue::LogEvent& event);

  const QueuePlan& plan_;
  Verdicts& verdicts_;
  const std::function<Time()> clock_;
  const bool skewed_;
  std::deque<Book> books_;
  std::map<std::pair<std::size_t, MessageId>, Owed> owed_;  // by target
  Counts counts_;
  MessageId last_id_ = 0;
};

}  // namespace boato::sim
