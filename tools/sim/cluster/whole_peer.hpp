// SPDX-License-Identifier: Apache-2.0
// A simulated process that runs an Engine and a program on its API. All times are of the peer's own clock.
#pragma once

#include "overlay/peer_core.hpp"

namespace boato::sim {

class WholePeer {
 public:
  WholePeer() = default;
  WholePeer(const WholePeer&) = delete;
  WholePeer& operator=(const WholePeer&) = delete;
  virtual ~WholePeer() = default;

  [[nodiscard]] virtual PeerCore& core() = 0;
  // Call it after the core has started.
  virtual void start() = 0;
  // Runs the engine and the program until both wait.
  virtual void step() = 0;
  [[nodiscard]] virtual Time next_deadline() const = 0;
  virtual void begin_close(Duration within) = 0;
  // The engine has had its last turn. Later input still reaches the core, but has no effect.
  [[nodiscard]] virtual bool has_closed() const = 0;
  // The process is about to end. The end of the world does not call it.
  virtual void on_end() = 0;
};

}  // namespace boato::sim
