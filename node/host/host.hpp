// SPDX-License-Identifier: Apache-2.0
// The real world of one peer: a libuv loop on a thread of its own that runs an Engine over sockets and files.
// It owns the engine, its ports and its observers. Nothing here has a rule of the protocol or of the public
// API; everything of the engine is touched by the loop thread alone.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/engine.hpp"
#include "node/host/base/tick_pace.hpp"
#include "node/host/join_gate.hpp"
#include "node/host/observers.hpp"
#include "node/loop/loop.hpp"
#include "overlay/roster/record_pool.hpp"

#include <memory>
#include <mutex>
#include <optional>

namespace boato {

class Host {
 public:
  explicit Host(HostParts parts);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // --- any thread
  // Binds the addresses and starts the threads. Errors: unreachable, too_large (a limit of the process).
  Result<void> start();
  Result<void> ready(Duration within) { return join_gate_.wait(within); }
  // Closes the peer within `within`, waits for the loop thread and joins it.
  CloseReport close(Duration within);

  // --- loop thread (by HostCommon::inbox)
  [[nodiscard]] Engine& engine() { return *engine_; }
  [[nodiscard]] Time now() const { return engine_->now(); }
  [[nodiscard]] PeerCore& core() { return engine_->core(); }
  [[nodiscard]] HostInspector& inspector() { return observers_->inspector(); }
  [[nodiscard]] NodeReporter& reporter() { return observers_->reporter(); }
  [[nodiscard]] ReportExchange& reports() { return observers_->reports(); }
  [[nodiscard]] Observers& observers() { return *observers_; }
  [[nodiscard]] Connectivity& connectivity() { return *connectivity_; }
  [[nodiscard]] Persistence& persistence() { return *persistence_; }
  [[nodiscard]] const Settings& settings() const { return parts_.settings; }
  Result<void> set_attribute(const Attribute& attribute);
  [[nodiscard]] bool restarted() const { return parts_.restarted; }

 private:
  [[nodiscard]] EngineSettings engine_settings() const;
  [[nodiscard]] Result<void> load_rules();
  void run();
  void turn();  // the end of what a callback began
  void arm();
  void tick(Time time);
  [[nodiscard]] bool needs_frequent_ticks();
  void note_joined();
  void end();

  HostParts parts_;
  std::shared_ptr<HostCommon> common_;
  std::unique_ptr<Loop> loop_;
  Loop::Handle timer_;
  TickPace ticks_;
  Time armed_ = never;

  OwnDescription own_;
  std::unique_ptr<RecordPool> records_;
  std::optional<Engine> engine_;
  std::optional<Persistence> persistence_;
  std::optional<Connectivity> connectivity_;
  std::optional<Observers> observers_;

  JoinGate join_gate_;
  std::mutex closing_;  // one close at a time
};

}  // namespace boato
