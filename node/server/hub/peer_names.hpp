// SPDX-License-Identifier: Apache-2.0
// The names of other peers, as far as this node has seen them in links, surveys, the node register and the
// device list. A peer chooses its own name, so names need not be unique. Any thread.
#pragma once

#include <boato/peer.hpp>

#include "node/host/api/devices.hpp"
#include "node/util/json.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <string>

namespace boato {

class PeerNames {
 public:
  explicit PeerNames(Peer& peer) : peer_{peer} {}

  void learn_links();
  // Peer::survey, which also learns the names.
  [[nodiscard]] std::vector<Topology> survey(Duration within);
  // Empty if the name is not known.
  [[nodiscard]] std::string name_of(const PeerId& id);
  // If the item has a peer id under `id_key`, it gets that peer's name under `name_key`.
  void add_name(Json& item, const char* id_key, const char* name_key);
  // Reads an id, a name, or at least 8 first characters of an id. It may survey the overlay for a second.
  // A node that is down and a device that is off fit too; nodes_fitting() explains `for_access`.
  // Errors: no_such, bad_name (several peers fit), timeout (the device list has not arrived).
  [[nodiscard]] Result<PeerId> resolve(const std::string& text, bool for_access = false);

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t names_max = 65536;
  struct Known {
    std::string name;
    Clock::time_point seen{};
  };

  [[nodiscard]] Result<DeviceIdentities> devices_named(const std::string& text, bool for_access);
  void learn_leaves(const std::vector<Topology>& views);
  void learn(const PeerId& id, const std::string& name, Clock::time_point now);
  [[nodiscard]] std::vector<PeerId> fitting(const std::string& text, Clock::time_point since);

  Peer& peer_;
  std::mutex mutex_;
  std::map<PeerId, Known> known_;  // guarded by mutex_, as are the times
  Clock::time_point surveyed_{}, linked_{}, devices_asked_{};
  std::map<std::string, DeviceIdentities> devices_;  // the answers since devices_asked_, by name
};

}  // namespace boato
