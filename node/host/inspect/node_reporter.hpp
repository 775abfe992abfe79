// SPDX-License-Identifier: Apache-2.0
// Writes this peer's report, and keeps the parts of it that outlast a moment: the last hour and the
// incidents. Loop thread only.
#pragma once

#include "node/engine/queues/local_queues.hpp"
#include "node/host/inspect/device_watch.hpp"
#include "node/host/inspect/healing_watch.hpp"
#include "node/host/inspect/host_inspector.hpp"
#include "node/host/inspect/node_report.hpp"
#include "node/host/storage/disk_store.hpp"

#include <deque>

namespace boato {

class NodeReporter {
 public:
  // All arguments must outlive the reporter. `store` is null if the peer has none.
  NodeReporter(PeerCore& core, const DeviceWatch& device, Network& network, const LocalQueues& queues,
               const DiskStore* store, const HealingWatch& healing,
               const HostInspector::CoreCounters& core_counters)
      : core_{core},
        device_{device},
        network_{network},
        queues_{queues},
        store_{store},
        healing_{healing},
        core_counters_{core_counters} {}

  [[nodiscard]] report::Node answer(Time now, const PeerId& asker, const report::Question& question);
  void set_gateways(std::vector<report::Gateway> gateways, std::vector<report::Limit> limits) {
    gateways_ = std::move(gateways);
    gateway_limits_ = std::move(limits);
  }
  void set_log_groups(std::vector<report::LogGroup> groups) { log_groups_ = std::move(groups); }
  void set_founds_alone(bool founds) { founds_alone_ = founds; }
  void set_limit_source(std::function<TightLimits()> source) { tight_limits_ = std::move(source); }
  void on_notice(Time now, const TopicNotice& notice);
  void tick(Time now);

 private:
  [[nodiscard]] std::uint64_t published() const;
  void add_summary(Time now, report::Node& node);
  void add_members(const std::string& topic, report::Node& node) const;

  PeerCore& core_;
  const DeviceWatch& device_;
  Network& network_;
  const LocalQueues& queues_;
  const DiskStore* store_;
  const HealingWatch& healing_;
  bool founds_alone_ = false;
  std::function<TightLimits()> tight_limits_;
  const HostInspector::CoreCounters& core_counters_;
  std::vector<report::Gateway> gateways_;
  std::vector<report::Limit> gateway_limits_;
  std::vector<report::LogGroup> log_groups_;
  std::vector<report::Incident> incidents_;
  std::deque<report::Sample> history_;
  report::Sample open_;  // the running slot, with the counters at its start
};

}  // namespace boato
