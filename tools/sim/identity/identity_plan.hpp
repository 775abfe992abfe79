// SPDX-License-Identifier: Apache-2.0
// A world in which addresses, clocks and data folders repeat. Its episodes follow each other, and the devices
// publish throughout.
#pragma once

#include "tools/sim/engine/conditions.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace boato::sim {

enum class Episode : std::uint8_t {
  device_image,    // A device boots several times from one image.
  stale_outbox,    // An image with waiting events returns after many later boots.
  server_image,    // A server returns to an earlier image.
  replica_outage,  // A server is down while a device boots several times.
  partition,       // Both sides try to create the same topic.
  crash_loop,      // A node without a data folder crashes again and again.
  reused_address,  // A node of the other overlay gets the address of a server.
  disaster,        // All servers are replaced, and a backup is restored.
};
inline constexpr std::array<std::string_view, 8> episode_names{
    "device_image", "stale_outbox", "server_image",   "replica_outage",
    "partition",    "crash_loop",   "reused_address", "disaster"};

// The devices publish to both topics, and the servers read them.
inline constexpr std::array<std::string_view, 2> device_topics{"readings", "ledger"};
[[nodiscard]] Contract disk_contract(Order order);
[[nodiscard]] inline Contract device_contract(std::size_t topic) {
  return disk_contract(topic == 0 ? Order::fifo : Order::total);
}

// The machines are the servers, the devices, a node without a data folder, and the server of another overlay.
struct IdentityPlan {
  NetworkDials network;
  std::uint32_t servers = 3;
  std::vector<bool> is_leaf;     // by device
  std::vector<bool> has_clock;   // by machine; the others boot in 1970
  bool equal_addresses = false;  // All servers advertise the same address.
  std::vector<Episode> episodes;
  bool shrinks = false;  // In the end, all servers but one leave.

  [[nodiscard]] std::uint32_t devices() const { return static_cast<std::uint32_t>(is_leaf.size()); }
  [[nodiscard]] std::uint32_t floater() const { return servers + devices(); }
  [[nodiscard]] std::uint32_t neighbour() const { return floater() + 1; }
  [[nodiscard]] bool is_device(std::uint32_t peer) const { return peer >= servers && peer < floater(); }
};

[[nodiscard]] IdentityPlan draw_identity_plan(std::uint64_t seed);
[[nodiscard]] std::string to_text(const IdentityPlan& plan);

}  // namespace boato::sim
