// SPDX-License-Identifier: Apache-2.0
// Receives the effects of one step of one peer. It adds each effect to the trace, and passes it to the
// network, the disk, the application, the checkers and the monitors. It never calls a core's handlers.
#pragma once

#include "tools/sim/checkers/checkers.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/monitors/monitors.hpp"
#include "tools/sim/world/crash_triggers.hpp"
#include "tools/sim/world/publishers.hpp"

#include <cstdint>
#include <string>

namespace boato::sim {

// The parts of a world that receive effects.
struct EffectTargets {
  Cluster& cluster;
  Checkers& checkers;
  Monitors& monitors;
  Publishers& publishers;
  CrashTriggers& triggers;
};

class EffectSink {
 public:
  EffectSink(const EffectTargets& targets, const SimPeer& peer)
      : to_{targets}, cluster_{targets.cluster}, peer_{peer} {}

  void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body);
  void on_deliver(const Delivery& delivery);
  void on_gap(const GapNotice& gap);
  void on_notice(const TopicNotice& notice);
  void on_taken(const TakenNotice& receipt);
  void on_ordered(const OrderedNotice& ordered);
  void on_persist(Persist&& persist);
  void on_read(const ReadWish& request);
  void on_dial(const DialWish& dial);
  void on_close(LinkId link, CloseReason why);
  // Drops and notes are not part of the trace hash.
  void on_drop(const Drop&) {}
  void on_note(const Note& note);

 private:
  // The values are part of the trace hash.
  enum class Effect : std::uint8_t {
    send = 1,
    deliver,
    gap,
    notice,
    taken,
    dial,
    close,
    persist,
    read,
    ordered
  };

  void hash(Effect effect, std::uint64_t a, std::uint64_t b);
  void log(const std::string& text) const { cluster_.trace.log(peer_.index(), text); }
  void log_send(LinkId link, Bytes envelope, std::size_t body_bytes) const;
  void log_delivery(const Delivery& delivery) const;
  [[nodiscard]] std::string link_text(LinkId link) const;
  [[nodiscard]] std::string topic_text(TopicTag tag) const;

  const EffectTargets& to_;
  Cluster& cluster_;
  const SimPeer& peer_;
};

}  // namespace boato::sim
