// SPDX-License-Identifier: Apache-2.0
// One simulated machine: its identity, its clocks, and the process that runs on it.
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/stream/stream_key.hpp"
#include "tools/sim/cluster/peer_clock.hpp"
#include "tools/sim/cluster/whole_peer.hpp"
#include "tools/sim/cluster/world_options.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

inline constexpr std::uint32_t no_peer = ~std::uint32_t{0};

// One run of a peer. Scheduled work carries it, so that the work does not reach a later process.
struct ProcessId {
  std::uint32_t peer = no_peer;
  std::uint64_t start = 0;  // The first process of a peer has the number 1.
  bool operator==(const ProcessId&) const = default;
};

class SimPeer {
 public:
  SimPeer(std::uint32_t index, const Scheduler& scheduler, const Crypto& crypto, const NetworkId& network,
          bool listens);
  SimPeer(const SimPeer&) = delete;
  SimPeer& operator=(const SimPeer&) = delete;
  ~SimPeer() = default;

  [[nodiscard]] std::uint32_t index() const { return process_.peer; }
  [[nodiscard]] const Self& self() const { return self_; }
  [[nodiscard]] const PeerId& id() const { return self_.id; }
  [[nodiscard]] StreamKey stream() const { return {self_.id, self_.incarnation}; }
  // The latest process, which may have ended.
  [[nodiscard]] ProcessId process() const { return process_; }
  // The peer's own time, which every call of its core takes.
  [[nodiscard]] Time now() const { return clock_.now(); }
  [[nodiscard]] const PeerClock& clock() const { return clock_; }
  [[nodiscard]] PeerClock& clock() { return clock_; }

  // A process exists. It may be paused or leaving.
  [[nodiscard]] bool up() const { return core_ != nullptr; }
  [[nodiscard]] bool paused() const { return paused_; }
  // The process has announced its departure and is about to end.
  [[nodiscard]] bool leaving() const { return up() && departed_; }
  // The latest process is leaving or has left.
  [[nodiscard]] bool departed() const { return departed_; }
  [[nodiscard]] bool staying() const { return up() && !departed_; }
  [[nodiscard]] bool serving() const { return staying() && !paused_; }
  [[nodiscard]] bool crashed() const { return !up() && !departed_ && process_.start > 0; }
  // The machine refuses dials and resets connections, even without a process.
  [[nodiscard]] bool powered() const { return powered_; }

  // The peer must be up. The core is not const, because some of its queries fill caches.
  [[nodiscard]] PeerCore& core() const { return *core_; }
  // Null if the process is a bare core.
  [[nodiscard]] WholePeer* whole() const { return whole_.get(); }

  void generate_key(Rng rng);
  // The ID that generate_key() gives a peer.
  [[nodiscard]] static PeerId id_from(const Crypto& crypto, Rng rng);
  void make_storage_node();
  // It is a replica of memory topics, and has no data folder.
  void make_memory_node() { self_.role = NodeRole::storage; }
  // It has a record in the register, and is never a replica.
  void make_relay_node() { self_.role = NodeRole::relay; }
  void make_leaf();
  // Other peers then take it for a release that lacks these flags.
  void drop_flags(std::uint32_t flags) { self_.flags &= ~flags; }
  // It joins for one command, and accepts no connections.
  void make_guest();
  // The peer must be down for these two functions.
  void set_address(const Address& address);
  void set_last_incarnation(Incarnation last) { self_.incarnation = last; }
  void add_outbox();
  void set_attribute(const Attribute& attribute);

  // Prepares a new process. The caller then passes it to one of the forms of run(), and starts its core.
  void boot(const WorldOptions& options, Rng& rng);
  void run(std::unique_ptr<PeerCore> core) {
    bare_core_ = std::move(core);
    core_ = bare_core_.get();
  }
  void run(std::unique_ptr<WholePeer> whole) {
    whole_ = std::move(whole);
    core_ = &whole_->core();
  }
  void set_paused(Time now, bool paused) {
    paused_ = paused;
    (paused ? paused_at_ : resumed_at_) = now;
  }
  // The earliest arrival of a frame that the process has read since `since`.
  [[nodiscard]] Time arrivals_since(Time since) const {
    return resumed_at_ >= since ? std::min(since, paused_at_) : since;
  }
  void begin_leaving() { departed_ = true; }
  void halt(bool power_loss);

 private:
  ProcessId process_;
  Self self_;
  SignSecret secret_{};
  std::string name_;
  std::vector<std::byte> attributes_;
  PeerClock clock_;
  PeerCore* core_ = nullptr;  // It belongs to one of the next two.
  std::unique_ptr<PeerCore> bare_core_;
  std::unique_ptr<WholePeer> whole_;
  Time paused_at_{}, resumed_at_{};
  bool paused_ = false, departed_ = false, powered_ = false;
};

}  // namespace boato::sim
