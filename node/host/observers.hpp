// SPDX-License-Identifier: Apache-2.0
// Owns the classes that describe a peer to its operator: logs, metrics, inspection and health reports.
// Loop thread only.
#pragma once

#include "node/engine/base/engine_observer.hpp"
#include "node/engine/local_services.hpp"
#include "node/host/connectivity.hpp"
#include "node/host/devices/device_service.hpp"
#include "node/host/inspect/change_watch.hpp"
#include "node/host/inspect/descriptor_watch.hpp"
#include "node/host/inspect/device_watch.hpp"
#include "node/host/inspect/dial_tests.hpp"
#include "node/host/inspect/event_tracer.hpp"
#include "node/host/inspect/host_inspector.hpp"
#include "node/host/inspect/node_log.hpp"
#include "node/host/inspect/node_reporter.hpp"
#include "node/host/inspect/peer_metrics.hpp"
#include "node/host/inspect/report_exchange.hpp"
#include "node/host/inspect/state_log.hpp"
#include "node/host/inspect/topic_counters.hpp"
#include "node/host/persistence.hpp"

namespace boato {

class Observers final : public EngineObserver {
 public:
  struct Observed {
    const HostParts& parts;
    const OwnDescription& own;
    const Persistence& persistence;
    Connectivity& connectivity;
    LocalServices& services;
    DropTable& drops;
  };

  Observers(Time now, PeerCore& core, HostLog& log, const Observed& observed);

  [[nodiscard]] HostInspector& inspector() { return inspector_; }
  [[nodiscard]] DeviceWatch& device() { return device_; }
  [[nodiscard]] DeviceService& devices() { return devices_; }
  [[nodiscard]] NodeReporter& reporter() { return reporter_; }
  [[nodiscard]] ReportExchange& reports() { return reports_; }
  [[nodiscard]] EventTracer& tracer() { return tracer_; }
  [[nodiscard]] const NameCache& names();
  // The timeline records when they begin and end.
  void on_survey(Time now, const std::vector<NotedProblem>& problems);
  [[nodiscard]] std::vector<Metric> metrics(Time now);

  void on_notice(Time now, const TopicNotice& notice) override;
  void on_dial(Time now, const DialWish& wish) override { state_log_.on_dial(now, wish); }
  void on_note(const Note& note) override { counts_[static_cast<std::size_t>(note.counter)] += note.n; }
  void on_drop(Time now, const Drop& drop) override;
  void on_stop(std::span<const StopRisk> risks) override { node_log_.warn_of_stop(risks); }
  bool on_direct(Time now, const DirectMessage& message) override {
    return reports_.on_direct(now, message) || devices_.on_direct(now, message);
  }
  void step(Time now) override;
  [[nodiscard]] Time next_deadline() const override {
    return std::min(reports_.next_deadline(), devices_.next_deadline());
  }
  void tick(Time now, bool is_closing);

 private:
  [[nodiscard]] TightLimits tight_limits() const;
  [[nodiscard]] report::Node answer(Time now, const PeerId& asker, const report::Question& question);

  PeerCore& core_;
  HostLog& log_;
  const Observed observed_;
  PeerCommon& common_ = *observed_.parts.common;
  HostInspector::CoreCounters counts_{};
  DescriptorWatch descriptors_;
  StateLog state_log_;
  NodeLog node_log_{core_, log_};
  HostInspector inspector_;
  PeerMetrics metrics_{common_, core_, observed_.connectivity.network(),
                       observed_.services.topics().subscriptions(), counts_};
  TopicCounters topic_counters_;
  DeviceWatch device_{core_, observed_.connectivity.network(), log_};
  NodeReporter reporter_;
  DeviceService devices_;
  NameCache names_{core_.nodes(), [this](const PeerId& id) { return devices_.name_of(id); }};
  std::uint64_t named_links_ = 0;  // the revision of the links whose names are in the cache
  Time named_since_{};             // the start of the newest of them
  EventTracer tracer_{common_, core_, observed_.services.topics().subscriptions(), names_};
  LoadReporter loads_{core_, observed_.connectivity.network()};
  DialTests dials_{core_, observed_.connectivity.network()};
  ChangeJournal journal_;
  std::optional<ChangeWatch> changes_;  // A guest or a leaf keeps no timeline.
  ReportExchange reports_;
};

}  // namespace boato
