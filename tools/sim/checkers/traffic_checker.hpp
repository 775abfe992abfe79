// SPDX-License-Identifier: Apache-2.0
// Checks the frames that peers send.
//   honest   No peer rejects a frame as malformed or forged, unless the network has dropped or altered
//   frames. storm    The frame rate stays below a hard limit, and is low while the world is at rest.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/metrics/collector.hpp"

#include <cstdint>

namespace boato::sim {

class TrafficChecker {
 public:
  TrafficChecker(const Cluster& cluster, Reporter reporter) : cluster_{cluster}, reporter_{reporter} {}

  void on_frame_sent();
  // Names the frame that a core is handling, for the text of a violation. Empty bytes mean none.
  void set_current_frame(Bytes frame) { current_frame_ = frame; }
  void on_note(const SimPeer& peer, const Note& note);
  // `sent` is what all peers sent during `span` at rest.
  void check_idle(const Traffic& sent, Duration span) const;

  // Frames that cause more frames would never end, so the world stops after a storm.
  [[nodiscard]] bool storm() const { return storm_; }

 private:
  [[nodiscard]] std::string describe_current_frame() const;

  const Cluster& cluster_;
  Reporter reporter_;
  Bytes current_frame_{};
  bool frames_tampered_ = false;
  Time second_began_{};
  std::uint64_t frames_this_second_ = 0;
  bool storm_ = false;
};

}  // namespace boato::sim
