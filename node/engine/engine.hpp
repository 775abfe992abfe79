// SPDX-License-Identifier: Apache-2.0
// A whole peer without I/O: the core, the services behind the public API, and the calls in progress. It
// reaches the world only through its ports (base/ports.hpp), starts no thread and waits for nothing. api/ has
// its calls.
//
// It keeps these invariants:
//   - Only the loop thread uses it. That is the thread which runs the waker's tasks.
//   - Turns do not nest.
//   - After a turn, either nothing is due before next_deadline(), or the waker has been asked for another
//   turn.
//   - After end(), no call is in progress, and every handle answers `closed`.
#pragma once

#include "node/engine/access/access_keeper.hpp"
#include "node/engine/base/engine_observer.hpp"
#include "node/engine/base/pending_calls.hpp"
#include "node/engine/local_services.hpp"
#include "node/engine/shutdown.hpp"
#include "overlay/core/base/core_config.hpp"

#include <memory>
#include <optional>

namespace boato {

struct EngineSettings {
  CoreConfig core{};
  AccessSettings access{};
  std::size_t memory_max = std::size_t{256} << 20;
  std::size_t outbox_bytes_max = std::size_t{8} << 20;  // of the events that wait for the loop thread
  std::size_t subscriptions_max = 10000;
  Duration flush_within = std::chrono::seconds{1};  // for the links at a stop
  HostLog::Sink log{};
  queue::Config queues{};  // memory_max sets its state_entries_max
};

class Engine {
 public:
  // `self` and `records` must outlive the engine.
  Engine(std::shared_ptr<PeerCommon> common, EngineSettings settings, const Self& self, RecordPool& records,
         Rng rng);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // The network and the store need the core, so they come second. Call it before the first turn. All three
  // must last until end().
  void connect(NetworkPort& network, StorePort& store, EngineObserver& observer);

  // Runs whatever has work or a due deadline. Call it after the waker's tasks, after input from the network
  // or the store, and at next_deadline(). True: a late step may have left work for an earlier one, which a
  // further turn would finish sooner.
  bool turn();
  [[nodiscard]] Time next_deadline() const;
  // Executes the core's effects until there are none. A turn does so too.
  void carry_out();
  Time read_clock() { return now_ = common_->clock->now(); }

  // Begins an orderly stop, which takes several turns and at most `within`.
  void begin_close(Duration within);
  [[nodiscard]] bool is_closing() const { return shutdown_.has_value(); }
  [[nodiscard]] bool has_closed() const { return shutdown_ && shutdown_->has_ended(); }
  [[nodiscard]] const CloseReport& close_report() const { return report_; }
  // Cancels the calls and closes the handles. No turn may follow.
  void end();
  // Frees the services and the core, which hold event memory. It follows end().
  void release();

  // The time of the last read_clock().
  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] PeerCore& core() { return *core_; }
  [[nodiscard]] PendingCalls& calls() { return calls_; }
  [[nodiscard]] LocalServices& services() { return *services_; }
  [[nodiscard]] LocalTopics& topics() { return services_->topics(); }
  [[nodiscard]] LocalQueues& queues() { return services_->queues(); }
  [[nodiscard]] LocalRequests& requests() { return services_->requests(); }
  [[nodiscard]] KeyService& keys() { return services_->keys(); }
  [[nodiscard]] AccessKeeper& access() { return access_; }
  [[nodiscard]] const StorePort& store() const { return *store_; }
  [[nodiscard]] HostLog& log() { return log_; }
  [[nodiscard]] DropTable& drops() { return drops_; }
  Result<void, Errc> remove_topic(std::string_view name);  // its handles are closed when this returns

 private:
  struct Effects;

  void route_direct();
  void follow_rules();
  void flush_links();
  void share_state();
  [[nodiscard]] bool lacks_room(TopicTag topic) const;

  const std::shared_ptr<PeerCommon> common_;
  const EngineSettings settings_;
  NetworkPort* network_ = nullptr;
  StorePort* store_ = nullptr;
  EngineObserver* observer_ = nullptr;
  Time now_ = common_->clock->now();
  bool again_ = false;     // There is more to do without new input.
  bool has_news_ = false;  // The services have acted or got input since their first step of this turn.
  bool in_turn_ = false, has_ended_ = false;
  std::uint64_t links_seen_ = 0;  // the revision that PeerCommon::has_older_replicas reflects

  HostLog log_{settings_.log, *common_->clock, common_->delivery};
  DropTable drops_;
  std::unique_ptr<PeerCore> core_;
  AccessKeeper access_;
  std::optional<LocalServices> services_;
  std::optional<Shutdown> shutdown_;
  CloseReport report_;
  PendingCalls calls_;
};

}  // namespace boato
