// SPDX-License-Identifier: Apache-2.0
// Runs the queue service of one peer on its loop, for the application's handles and the keepers' bindings.
// Loop thread only.
#pragma once

#include <boato/queue.hpp>

#include "overlay/core/inspect/tight_limits.hpp"
#include "overlay/core/links/direct_messages.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/queue/config.hpp"

#include <functional>
#include <map>
#include <memory>

namespace boato {

class Binding;
class EngineObserver;
class HostLog;
class LocalTopics;
class OpenQueue;
class OperationOutlet;
class PeerCore;
class QueuePokes;
struct PeerCommon;
namespace queue {
class Client;
class Keeper;
class Service;
}  // namespace queue

class LocalQueues {
 public:
  // `lacks_room` says whether the store of a topic's local replica is nearly full.
  LocalQueues(const std::shared_ptr<PeerCommon>& common, PeerCore& core, LocalTopics& topics, HostLog& log,
              const queue::Config& config, std::function<bool(TopicTag)> lacks_room);
  ~LocalQueues();
  LocalQueues(const LocalQueues&) = delete;
  LocalQueues& operator=(const LocalQueues&) = delete;

  // Call it before the first run().
  void set_observer(EngineObserver& observer) { observer_ = &observer; }

  // The handle for a topic that the application has opened. Null if it is no queue any more.
  [[nodiscard]] std::shared_ptr<QueueHandle> open(std::shared_ptr<TopicHandle> topic);
  [[nodiscard]] std::vector<QueueInfo> list(Time now) const;
  // Null if this peer keeps no replica of the queue.
  [[nodiscard]] queue::Keeper* keeper(TopicTag tag) const;

  // True: the effect was for a keeper alone.
  bool on_delivery(Time now, const Delivery& delivery);
  [[nodiscard]] bool on_gap(const GapNotice& gap) const;
  bool on_notice(const TopicNotice& notice);
  void on_ordered(Time now, const OrderedNotice& ordered);
  // False: the message is for another service.
  bool on_direct(Time now, const DirectMessage& message);

  void run(Time now);
  [[nodiscard]] Time next_deadline() const;

  // Ends the consumers that this peer's grant no longer covers.
  void end_forbidden();
  // Gives back the leases that nobody works on, and stops the keepers. Leases can still be settled.
  void begin_close(Time now);
  // See queue::Client::is_finishing. A queue without a quorum is not awaited.
  [[nodiscard]] bool is_finishing() const;
  // See OperationOutlet::unordered.
  [[nodiscard]] std::uint64_t unordered_operations() const;
  // Only the destructor may follow.
  void close();
  void check_limits(TightLimits& limits) const;

 private:
  Time run_handle(Time now, queue::Client& client);
  void run_binding(Time now, queue::Keeper& keeper);
  void end_binding(TopicTag tag);
  void follow_sources(Time now);

  PeerCore& core_;
  LocalTopics& topics_;
  EngineObserver* observer_ = nullptr;
  Time now_{}, follow_sources_at_{};
  std::uint64_t sources_revision_ = 0;
  std::shared_ptr<QueuePokes> pokes_;
  std::unique_ptr<OperationOutlet> outlet_;
  std::unique_ptr<queue::Service> service_;
  std::map<TopicTag, std::unique_ptr<OpenQueue>> open_;
  std::map<TopicTag, std::unique_ptr<Binding>> bindings_;
  std::vector<std::unique_ptr<Binding>> ended_bindings_;  // they are stopped outside the core's effects
};

}  // namespace boato
