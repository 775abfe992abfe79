// SPDX-License-Identifier: Apache-2.0
// All checkers of a world. The world reports each observation here, and this class passes it to the checkers
// that need it. A new checker is a member of this class and a line in each function that concerns it.
#pragma once

#include "tools/sim/checkers/delivery_checker.hpp"
#include "tools/sim/checkers/durability_checker.hpp"
#include "tools/sim/checkers/fencing_checker.hpp"
#include "tools/sim/checkers/history_checker.hpp"
#include "tools/sim/checkers/outbox_checker.hpp"
#include "tools/sim/checkers/overlay_checker.hpp"
#include "tools/sim/checkers/quorum_checker.hpp"
#include "tools/sim/checkers/roster_checker.hpp"
#include "tools/sim/checkers/traffic_checker.hpp"

#include <functional>
#include <optional>

namespace boato::sim {

class Checkers {
 public:
  explicit Checkers(const Cluster& cluster) : cluster_{cluster} {}
  Checkers(const Checkers&) = delete;
  Checkers& operator=(const Checkers&) = delete;
  ~Checkers() = default;

  [[nodiscard]] Verdicts& verdicts() { return verdicts_; }
  [[nodiscard]] Reporter reporter() const { return reporter_; }
  // The workload records its publications and subscriptions in the delivery oracle.
  [[nodiscard]] Ghost& ghost() { return ghost_; }
  [[nodiscard]] TrafficChecker& traffic() { return traffic_; }
  [[nodiscard]] const DurabilityChecker& durability() const { return durability_; }

  // --- The life of a peer

  void on_new_key(const SimPeer& peer) { ghost_.add_peer(peer.index(), peer.id()); }
  void on_leave(const SimPeer& peer) { ghost_.ended(cluster_.now(), peer.index()); }
  // The peer's core still exists.
  void on_process_end(const SimPeer& peer);
  void on_disk_wiped(const SimPeer& peer) {
    outboxes_.on_disk_wiped(peer);
    delivery_.on_disk_wiped();
  }
  void on_reader_opened(const SimReader& reader);

  // --- The input and the effects of a core

  // These two calls enclose the step in which the core handles the frame.
  void before_frame(const SimPeer& peer, const Frame& frame);
  void after_frame() { traffic_.set_current_frame({}); }
  // The result is empty for a preview in a weaker order, which does not count as a delivery.
  [[nodiscard]] std::optional<Ghost::Heard> on_delivery(const SimPeer& peer, const Delivery& delivery);
  // The result is false if the subscriber misses nothing: the gap is in a preview, or skips unwanted events.
  [[nodiscard]] bool on_gap(const SimPeer& peer, const GapNotice& gap);
  void on_notice(const SimPeer& peer, const TopicNotice& notice);
  void on_receipt(const SimPeer& peer, const TakenNotice& receipt) { durability_.on_receipt(peer, receipt); }
  void on_ordered(const SimPeer& peer, const OrderedNotice& ordered);
  void on_note(const SimPeer& peer, const Note& note) { traffic_.on_note(peer, note); }

  // --- After the faults have ended

  // Checks that the peers agree on links, rosters and directories. `wait` runs the world for a while.
  void check_at_rest(const std::function<void(Duration)>& wait);
  // Checks that all events have arrived, and that buffers are within their limits.
  void check_end();

 private:
  const Cluster& cluster_;
  Verdicts verdicts_;
  Reporter reporter_{cluster_.scheduler, verdicts_};
  Ghost ghost_{verdicts_, cluster_.options.grace, cluster_.options.long_faults_end};
  DeliveryChecker delivery_{cluster_, reporter_, ghost_};
  QuorumChecker quorum_{cluster_, reporter_, ghost_};
  DurabilityChecker durability_{cluster_, reporter_, ghost_};
  HistoryChecker history_{cluster_, reporter_, ghost_, durability_};
  OutboxChecker outboxes_{cluster_, reporter_};
  FencingChecker fencing_{cluster_, reporter_};
  TrafficChecker traffic_{cluster_, reporter_};
  OverlayChecker overlay_{cluster_, reporter_};
  RosterChecker rosters_{cluster_, reporter_};
};

}  // namespace boato::sim
