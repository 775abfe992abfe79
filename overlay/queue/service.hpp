// SPDX-License-Identifier: Apache-2.0
// The queues of one peer, on top of its core: a keeper for each queue that the peer replicates, and a client
// for each that it uses. The host and the simulator pass it the core's effects, and call run() after them.
#pragma once

#include "overlay/queue/keeper.hpp"

#include <memory>

namespace boato::queue {

class Service {
 public:
  using Keepers = std::map<TopicTag, std::unique_ptr<Keeper>>;
  using Clients = std::map<TopicTag, std::unique_ptr<Client>>;

  Service(const Config& config, PeerCore& core, Port port, Observer observer = {});
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  ~Service() = default;

  // These functions do not call the core. True: the effect was for a keeper, and for nobody else.
  bool on_delivery(Time now, const Delivery& delivery);
  [[nodiscard]] bool on_gap(const GapNotice& gap) const {
    return reader_of(gap.topic, gap.reader) != nullptr;
  }
  bool on_notice(const TopicNotice& notice);
  void on_ordered(Time now, const OrderedNotice& ordered);

  // For wire::Service::queue_keeper and queue_client.
  void on_direct(Time now, const DirectMessage& message);
  // The core may have new effects afterwards.
  void run(Time now);
  [[nodiscard]] Time next_deadline() const;
  // The peer is closing. The keepers stop, and the clients publish their last operations.
  void finish(Time now);

  // The topic must be open through Port::open. The client lives until on_notice() reports the topic closed.
  Client& client(TopicTag tag, const std::string& topic);
  [[nodiscard]] const Keepers& keepers() const { return keepers_; }
  [[nodiscard]] const Clients& clients() const { return clients_; }

 private:
  [[nodiscard]] Keeper* reader_of(TopicTag tag, ReaderId reader) const;
  Client* find_client(Time now, const std::string& queue);
  void start_keepers(Time now);
  void run_keepers(Time now);

  const Config config_;
  PeerCore& core_;
  const Port port_;
  const Observer observer_;
  const FindClient find_client_;
  Keepers keepers_;
  Clients clients_;
  std::vector<TopicTag> replicas_;  // of queues, including those that are no members at present
  std::uint64_t replicas_revision_ = 0;
  Time check_replicas_at_ = never;
  bool finished_ = false;
};

}  // namespace boato::queue
