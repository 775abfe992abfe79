// SPDX-License-Identifier: Apache-2.0
// Everything that measures a world. The world reports each observation here, and this class passes it to the
// monitors that need it. No monitor influences the peers.
#pragma once

#include "tools/sim/baselines/baselines.hpp"
#include "tools/sim/metrics/collector.hpp"
#include "tools/sim/metrics/latencies.hpp"
#include "tools/sim/metrics/reunion.hpp"
#include "tools/sim/monitors/baseline_view.hpp"
#include "tools/sim/monitors/failure_monitor.hpp"
#include "tools/sim/monitors/first_hop_monitor.hpp"

#include <cstdint>
#include <memory>

namespace boato::sim {

// The optional measurements.
struct MonitorOptions {
  bool baselines = false;    // The baseline protocols spread the same events for comparison.
  bool deaths = false;       // See metrics/deaths.hpp.
  Window calm{}, trouble{};  // The latencies of events from these windows are measured separately.
};

class Monitors {
 public:
  Monitors(const Cluster& cluster, Scheduler& scheduler, const Ghost& ghost)
      : cluster_{cluster}, scheduler_{scheduler}, baseline_view_{cluster, ghost} {}
  Monitors(const Monitors&) = delete;
  Monitors& operator=(const Monitors&) = delete;
  ~Monitors() = default;

  // Call it before anything is published.
  void configure(const MonitorOptions& options);

  [[nodiscard]] const Collector& collector() const { return collector_; }
  [[nodiscard]] Latencies& latencies() { return latencies_; }
  [[nodiscard]] const Reunion& reunion() const { return reunion_; }
  [[nodiscard]] FailureMonitor& failures() { return failures_; }
  [[nodiscard]] FirstHopMonitor& first_hops() { return first_hops_; }
  // Null unless the options request them.
  [[nodiscard]] const Baselines* baselines() const { return baselines_.get(); }

  // The world's clock is about to advance to `time`.
  void on_advance(Time time) {
    if (baselines_) baselines_->run_until(time);
  }
  void on_frame_sent(const Carried& frame);
  void on_published(const SimTopic& topic, const Publication& publication, std::uint64_t payload_bytes);
  // Deliveries to history readers are not measured.
  void on_delivery(const SimPeer& peer, const Delivery& delivery, const Ghost::Heard& heard);
  void on_note(const SimPeer& peer, const Note& note);
  // A resumed process has read its waiting input.
  void on_input_flushed(const SimPeer& peer);
  void on_process_end(const SimPeer& peer);
  void on_conditions_changed();
  // `isolated` is the only peer that was cut off, or no_peer.
  void on_partition_end(std::uint32_t isolated);

 private:
  void poll_reunion();

  const Cluster& cluster_;
  Scheduler& scheduler_;
  Collector collector_;
  Latencies latencies_{{}, {}};
  Reunion reunion_;
  FailureMonitor failures_{cluster_, scheduler_};
  FirstHopMonitor first_hops_{cluster_.network};
  BaselineView baseline_view_;
  std::unique_ptr<Baselines> baselines_;
};

}  // namespace boato::sim
