// SPDX-License-Identifier: Apache-2.0
// Owns the services that a peer runs on its core, and gives each the core's output that is meant for it.
// Loop thread only.
#pragma once

#include "node/engine/base/drop_table.hpp"
#include "node/engine/queues/local_queues.hpp"
#include "node/engine/requests/local_requests.hpp"
#include "node/engine/topics/local_topics.hpp"

#include <variant>

namespace boato {

class KeyService;

class LocalServices {
 public:
  LocalServices(const std::shared_ptr<PeerCommon>& common, PeerCore& core, HostLog& log, DropTable& drops,
                std::size_t memory_max, const queue::Config& queues, std::function<bool(TopicTag)> lacks_room,
                Rng rng);
  ~LocalServices();
  LocalServices(const LocalServices&) = delete;
  LocalServices& operator=(const LocalServices&) = delete;

  [[nodiscard]] LocalTopics& topics() { return topics_; }
  [[nodiscard]] LocalQueues& queues() { return *queues_; }
  [[nodiscard]] LocalRequests& requests() { return *requests_; }
  [[nodiscard]] KeyService& keys() { return *keys_; }

  // Deliveries and gaps wait for flush(), since a later notice may name the topic that they are for.
  void on_delivery(Delivery&& delivery) { pending_.emplace_back(std::move(delivery)); }
  void on_gap(const GapNotice& gap) { pending_.emplace_back(gap); }
  void on_notice(Time now, TopicNotice&& notice);
  void flush(Time now);
  void on_ordered(Time now, const OrderedNotice& ordered);
  // False: the message is for none of these services.
  bool on_direct(Time now, const DirectMessage& message);

  // True: more events wait to be published.
  bool step(Time now);
  [[nodiscard]] Time next_deadline() const;
  void end_forbidden(Time now);
  void check_limits(TightLimits& limits);
  // Only topics() and keys() stay valid.
  void close();

 private:
  [[nodiscard]] std::size_t leading_gaps() const;
  void dispatch_until(Time now, std::size_t end);
  void dispatch(Time now, const Delivery& delivery);
  void dispatch(Time now, const TopicNotice& notice);
  void dispatch(Time now, const GapNotice& gap);

  const PeerCommon& common_;
  HostLog& log_;
  LocalTopics topics_;
  std::unique_ptr<LocalQueues> queues_;
  std::unique_ptr<KeyService> keys_;
  std::unique_ptr<LocalRequests> requests_;
  std::vector<std::variant<Delivery, GapNotice, TopicNotice>> pending_;
  std::size_t dispatched_ = 0;
};

}  // namespace boato
