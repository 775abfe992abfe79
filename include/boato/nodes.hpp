// SPDX-License-Identifier: Apache-2.0
// The node register: the nodes of the overlay, whether they are up or not. Any peer may call these functions.
// A node is `boato node`, or an embedded peer with a data folder or the setting node.storage.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace boato {

struct NodeInfo {
  enum class State : std::uint8_t {
    up,
    down,
    left,  // It has left for good, or was forgotten.
  };
  using Tag = std::variant<bool, std::int64_t, double, std::string>;  // Bytes are in hexadecimal.

  PeerId id;
  std::string name, version, site;
  State state{};
  WallTime since{};       // when it started, went down or left; the epoch if that is not known
  bool stores = false;    // It can be a replica, and votes on creations and removals.
  bool on_disk = false;   // It has a store for disk topics.
  bool joining = false;   // A majority of the storage nodes has not admitted it yet.
  bool old_copy = false;  // Its data folder is an old copy, and it is still catching up.
  std::uint64_t replicas = 0;
  std::vector<std::pair<std::string, Tag>> tags;  // its attributes
  std::vector<std::string> addresses;
  std::optional<PeerId> authority;
  std::vector<std::string> key_prints;  // of its network keys, the current one first
};

[[nodiscard]] std::string_view to_string(NodeInfo::State state);

// The nodes by name. It waits at most `within` for the register, and in a small overlay for a link to each
// node that is said to be up. Errors: closed.
[[nodiscard]] Result<std::vector<NodeInfo>> list_nodes(const Peer& peer,
                                                       Duration within = std::chrono::seconds{1});

// Declares a node gone for good. Its replicas are replaced now, and it no longer counts towards a majority.
// `node` is a name, an id, or at least 8 first characters of an id. A forgotten node that returns joins anew.
// Errors: no_such, bad_name (several nodes fit), conflict (it is up), not_allowed, closed.
[[nodiscard]] Result<NodeInfo> forget_node(Peer& peer, std::string_view node);

struct TopicAtRisk {
  std::string topic;
  std::size_t ready = 0, needed = 0;  // replicas, without the node
  std::vector<std::string> missing;   // the names of the other replicas that are down or still catching up
};

// What the stop of a node would cost now. The node may stop if all lists are empty.
struct StopCheck {
  std::vector<TopicAtRisk> topics;  // They would have no quorum.
  std::vector<NamedPeer> cut_off;   // The node is their only connection to the rest of the overlay.
  // Some nodes did not answer, and no other connection to these is known.
  std::vector<NamedPeer> unsure;
};

// Replicas that do not answer within `within` count as missing. Errors: no_such, bad_name, closed.
[[nodiscard]] Result<StopCheck> check_stop(const Peer& peer, std::string_view node,
                                           Duration within = std::chrono::seconds{2});
// The topics of check_stop(). Empty: the node may stop. Errors also: unreachable (no topic is at risk, but
// nodes may be cut off).
[[nodiscard]] Result<std::vector<TopicAtRisk>> check_node(const Peer& peer, std::string_view node,
                                                          Duration within = std::chrono::seconds{2});

}  // namespace boato
