// SPDX-License-Identifier: Apache-2.0
// Shared subscriptions. The gateway has one consumer for each shared filter, and its clients take turns.
#pragma once

#include "node/gateway/mqtt/router.hpp"
#include "node/gateway/mqtt/share_queues.hpp"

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
  // Gives the waiting messages to the members that have room.
  void distribute(const std::string& filter);
  // Opens again the queues that failed or were replaced.
  void on_second();

 private:
  struct Group {
    std::string filter, queue;  // the second is empty until the consumer runs
    std::vector<const Route*> members;
    std::size_t turn = 0;
    Subscription consumer;
    std::deque<std::pair<MessagePtr, std::shared_ptr<Lease>>> waiting;
    std::vector<Done> joining;
    bool opening = false;
  };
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
