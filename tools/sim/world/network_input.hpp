// SPDX-License-Identifier: Apache-2.0
// Passes what the transport reports to the cores. The input of a paused process waits, as in its sockets.
#pragma once

#include "tools/sim/engine/transport.hpp"
#include "tools/sim/world/stepper.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace boato::sim {

class NetworkInput final : public TransportHost {
 public:
  NetworkInput(Cluster& cluster, Checkers& checkers, Monitors& monitors, Stepper& stepper);
  NetworkInput(const NetworkInput&) = delete;
  NetworkInput& operator=(const NetworkInput&) = delete;
  ~NetworkInput() = default;

  // Passes the waiting input to a resumed process, in order and with one step for each.
  void flush(std::uint32_t peer);
  void discard(std::uint32_t peer) { waiting_.erase(peer); }

 private:
  [[nodiscard]] bool running(std::uint32_t peer) const override {
    return peer < peers_.size() && peers_[peer].up();
  }
  [[nodiscard]] bool paused(std::uint32_t peer) const override { return peers_[peer].paused(); }
  [[nodiscard]] bool answers(std::uint32_t peer) const override {
    return peer < peers_.size() && peers_[peer].powered();
  }
  [[nodiscard]] bool can_dial(std::uint32_t from, std::uint32_t to) const override {
    return cluster_.network.reach().can_dial(from, to);
  }
  [[nodiscard]] const Self& self(std::uint32_t peer) const override { return peers_[peer].self(); }

  void carried(const Carried& sent) override;
  void link_up(std::uint32_t index, const LinkUp& up) override;
  void link_down(std::uint32_t index, LinkId link, CloseReason why) override;
  void dial_failed(std::uint32_t index, const DialWish& dial) override;
  void frame(std::uint32_t index, LinkId link, Flow flow, const Frame& received) override;
  void backlog(std::uint32_t index, LinkId link, const LinkBacklog& queued) override;
  void transfer(std::uint32_t index, LinkId link, const LinkTransfer& moving, Duration silent_for) override;
  void dial_connected(std::uint32_t index, const DialWish& dial) override {
    peers_[index].core().on_dial_connected(dial);
  }

  void defer_frame(std::uint32_t index, LinkId link, Flow flow, const Frame& received);

  const Cluster& cluster_;
  const PeerTable& peers_;
  Checkers& checkers_;
  Monitors& monitors_;
  Stepper& stepper_;
  std::map<std::uint32_t, std::vector<std::function<void()>>> waiting_;  // by peer
};

}  // namespace boato::sim
