// SPDX-License-Identifier: Apache-2.0
// The steps by which a peer closes. Others take over its replicas and events, it leaves, and its links are
// flushed. Loop thread only.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/base/engine_observer.hpp"
#include "node/engine/local_services.hpp"

namespace boato {

class Shutdown {
 public:
  struct Parts {
    PeerCore& core;
    HostLog& log;
    EngineObserver& observer;
    NetworkPort& network;
    LocalServices& services;
    StorePort& store;
    CloseReport& report;
    Duration flush_within;
    std::function<void()> carry_out;  // It executes the core's effects.
  };

  Shutdown(Time now, Duration within, Parts parts);

  // True: there is more to do without waiting for a socket.
  bool step(Time now);
  [[nodiscard]] bool has_ended() const { return phase_ == Phase::ended; }
  [[nodiscard]] Time next_deadline() const { return hand_over_at_; }

 private:
  enum class Phase : std::uint8_t { handing_over, draining, announcing, leaving, closing, ended };

  bool hand_over(Time now);
  bool drain(Time now);
  bool announce(Time now);
  bool leave(Time now);
  void close_links(Time now);
  void enter(Phase phase, Time until);

  const Parts parts_;
  const Time close_by_;
  const Time hand_over_by_;  // The remaining time is for leaving.
  Phase phase_ = Phase::handing_over;
  Time phase_by_, hand_over_at_;
};

}  // namespace boato
