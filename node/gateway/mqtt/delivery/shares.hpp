// SPDX-License-Identifier: Apache-2.0
// Shared subscriptions. The gateway has one consumer for each shared filter, and its clients take turns.
#pragma once

#include "node/gateway/mqtt/delivery/router.hpp"
#include "node/gateway/mqtt/delivery/share_queues.hpp"

#include <deque>

namespace boato::gateway::mqtt {

class Shares {
 public:
  using Done = std::function<void(const Result<void>&)>;

  Shares(Context& context, Table& table, RecordStore& records)
      : context_{context}, queues_{context, table, records} {}

  // The table must have a session with the filter. `done` may run at once, and does not run if all members
  // leave.
  void join(const Route& route, Done done);
  void leave(const Route& route);
  // A member has room for messages.
  void distribute(const std::string& filter);
  // Opens again the queues that failed or were replaced. A group without progress gives its messages back.
  void on_second();
  [[nodiscard]] ShareQueues& queues() { return queues_; }

 private:
  struct Group {
    std::string filter;
    std::optional<Queue> queue;  // set when the consumer first runs
    std::vector<const Route*> members;
    std::size_t turn = 0;
    Subscription consumer;
    std::deque<std::pair<MessagePtr, std::shared_ptr<Lease>>> waiting;
    std::vector<Done> joining;
    bool opening = false, progressed = false;
    bool stalled = false;  // no member takes messages, so it has no consumer
  };
  [[nodiscard]] bool is_open(const Group& group) const;
  void open(const std::shared_ptr<Group>& group);
  void consume(const std::weak_ptr<Group>& weak, const Queue& queue);
  static void on_opened(Group& group, const Result<void>& outcome);
  static void on_lease(Group& group, const std::shared_ptr<Lease>& lease);
  static void distribute(Group& group);

  Context& context_;
  ShareQueues queues_;
  std::map<std::string, std::shared_ptr<Group>> groups_;
};

}  // namespace boato::gateway::mqtt
