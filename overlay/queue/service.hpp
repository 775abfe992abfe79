// SPDX-License-Identifier: Apache-2.0
// The queues of one peer, on top of its core: a keeper for each queue that the peer replicates, and a client
// for each that it uses. The engine passes it the core's effects, and calls run() after them.
// It runs only the keepers and clients that are due.
#pragma once

#include "overlay/queue/keeper.hpp"

#include <memory>
#include <set>
#include <vector>

namespace boato::queue {

class Service {
 public:
  using Keepers = std::map<TopicTag, std::unique_ptr<Keeper>>;
  using Clients = std::map<TopicTag, std::unique_ptr<Client>>;

  // The owner's work for one queue. Each function is optional.
  struct Hooks {
    // Returns when it wants to be called again, if nothing happens.
    std::function<Time(Time now, Client& client)> before_client;
    std::function<void(Time now, Keeper& keeper)> after_keeper;
    std::function<void(TopicTag tag)> on_keeper_stopped;
  };

  Service(const Config& config, PeerCore& core, Port port, Observer observer = {}, Hooks hooks = {});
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
  bool start_keeper(Time now, TopicTag tag);
  void find_bound_queues(Time now);
  void start_keepers(Time now);
  void follow_links(Time now);
  void run_keepers(Time now);
  void run_keeper(Time now, Keepers::iterator at);
  void run_clients(Time now);

  const Config config_;
  PeerCore& core_;
  const Port port_;
  const Observer observer_;
  const FindClient find_client_;
  const Hooks hooks_;
  Agenda<TopicTag> keeper_agenda_, client_agenda_;
  Keepers keepers_;
  Clients clients_;
  std::set<TopicTag> forwarding_;      // keepers with messages for other queues
  std::set<TopicTag> candidates_;      // replicas of queues that have no keeper
  std::vector<TopicTag> bound_;        // bound queues from before the restart whose keepers have not started
  std::map<TopicTag, Time> starting_;  // keepers that do not serve yet, and until when they delay others
  std::uint64_t links_revision_ = 0;
  Time check_replicas_at_ = never;
  bool has_run_ = false, finished_ = false;
};

}  // namespace boato::queue
