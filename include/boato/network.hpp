// SPDX-License-Identifier: Apache-2.0
// A peer's place in the network: its advertised addresses, who can dial them, and what is wrong.
#pragma once

#include <boato/peer.hpp>
#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct NetworkProblem {
  enum class Kind : std::uint8_t {
    alone,            // the peer expects an overlay, and has no link to a node
    unreachable,      // a member of an open topic cannot be reached
    shared_identity,  // two running peers have one id
    settings,         // another peer differs in a setting that must be equal
  };
  Kind kind{};
  std::optional<PeerId> peer;  // the peer that it concerns
  std::string detail;          // one line for people
  bool severe = false;         // this peer should not be given work
};
[[nodiscard]] std::string_view to_string(NetworkProblem::Kind kind);

struct NetworkState {
  std::vector<std::string> advertised;  // at most three; Peer::addresses() has the listen addresses
  std::vector<NetworkProblem> problems;
};
[[nodiscard]] NetworkState network_state(const Peer& peer);

struct AddressReach {
  std::string address;
  std::vector<PeerId> reached_by, failed_for;  // both are empty if no peer has tested the address
};
// Asks up to eight linked nodes to dial each advertised address. It takes up to 4 s.
[[nodiscard]] std::vector<AddressReach> check_addresses(Peer& peer);

struct UrlCheck {
  std::string url;
  std::string proxy;    // "host:port"; empty if the URL is dialled directly
  std::string failure;  // one line for people; empty if a WebSocket could be opened
};
// Opens a WebSocket at each ws:// and wss:// URL of Options::join, and closes it again. It takes up to 12 s.
[[nodiscard]] std::vector<UrlCheck> check_urls(Peer& peer);

}  // namespace boato
