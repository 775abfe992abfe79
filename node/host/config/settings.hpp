// SPDX-License-Identifier: Apache-2.0
// What Options mean: checked once, before anything is opened.
#pragma once

#include <boato/peer.hpp>

#include "node/host/base/address_range.hpp"
#include "node/host/base/addresses.hpp"
#include "node/host/config/admission.hpp"
#include "node/host/config/http_proxy.hpp"
#include "overlay/core/base/core_config.hpp"
#include "overlay/link/link_config.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

inline constexpr std::string_view discovery_needs_key =
    "network.discover needs a network key, or anyone on the segment could join: set network.key_file "
    "(boato key new), or network.open = true";

// For links in WebSockets and behind proxies.
struct WebSettings {
  std::string certificate_file, key_file, authorities_file;
  std::vector<AddressRange> trusted_proxies;
  std::map<std::string, HttpProxy> proxies;  // by the text of a URL in `join`
  bool has_network_key = false;
};

// For the holders of tickets at this peer's WebSocket listeners.
struct TicketSettings {
  bool accepts = false;
  std::vector<std::string> origins;  // empty: only the pages of the listener's own host
  std::size_t bytes_per_s = std::size_t{1} << 20;
  std::size_t memory_max = std::size_t{8} << 20;
};

struct Settings {
  CoreConfig core;
  LinkLimits link;
  AdmissionLimits admission;
  std::vector<Endpoint> listen, join, advertise;
  WebSettings web;
  TicketSettings tickets;
  std::optional<bool> storage;  // node.storage; empty: a peer stores if it has a data folder
  bool leaf = false;
  bool outbox = true;  // applies to a peer that has a data folder and stores no replicas
  bool discover = false;
  bool discovery_lacks_key = false;  // It is on, but neither a key nor network.open is given.
  bool open = false;                 // listen beyond the loopback without a network key
  bool check_own_rights = true;      // false: only the other peers refuse what this one may not do
  bool drops_authority = false;      // access.authority is "none"
  std::string own_grant;             // from an invitation; may be empty
  std::string frame_log;             // a file for all received frames; empty: none
  std::size_t links_max = 512;
  std::size_t leaf_links_max = 10000;
  std::size_t outbox_bytes_max = std::size_t{8} << 20;
  std::size_t partial_bytes_max = std::size_t{64} << 20;
  std::size_t subscriptions_max = 10000;
  Duration connect_within = std::chrono::seconds{2};
  Duration flush_within = std::chrono::seconds{1};      // a link that ends
  std::size_t read_bytes_max = std::size_t{256} << 10;  // of one link per turn
  std::size_t verifications_per_s =
      50'000;  // signatures from one link; beyond it the link is read more slowly
  Duration link_age_max = std::chrono::hours{24};
  std::uint64_t link_bytes_max = std::uint64_t{1} << 40;
};

// Errors: bad_config (an unknown key names the nearest known one), not_allowed (see
// Options::network_key_file).
[[nodiscard]] Result<Settings> read_settings(Options& options);

// Every key of Options::set, by name.
[[nodiscard]] std::vector<std::string> setting_names();

}  // namespace boato
