// SPDX-License-Identifier: Apache-2.0
// Keeps the core's seeds equal to the current addresses of `join`. Loop thread only.
#pragma once

#include <boato/network.hpp>

#include "node/host/net/host_name.hpp"
#include "node/host/net/network.hpp"

#include <string>
#include <vector>

namespace boato {

class SeedList {
 public:
  SeedList(const std::vector<Endpoint>& join, PeerCore& core, Network& network);

  // A name is looked up again whenever one of its addresses is dialled.
  void on_dial(Time now, const DialWish& dial);
  // Also looks the names up at intervals, because they may gain addresses. True: the addresses have changed.
  bool tick(Time now);

  [[nodiscard]] const std::vector<Address>& addresses() const { return addresses_; }
  // Why names cannot be resolved and dials fail, in one line. Empty if nothing has failed.
  [[nodiscard]] std::string failures() const;
  // True if some address has neither accepted nor refused its last dial.
  [[nodiscard]] bool awaits_answer() const;
  // The results of Network::test_urls().
  [[nodiscard]] std::vector<UrlCheck> url_checks() const;

 private:
  struct Seed {
    HostName name;  // for a URL with a proxy, the proxy's
    std::optional<Address> url{};
    std::optional<PeerId> id{};

    // A URL has its address only once its first hop is known.
    [[nodiscard]] std::vector<Address> addresses() const {
      return url && !name.addresses().empty() ? std::vector{*url} : name.addresses();
    }
  };

  void collect();

  PeerCore& core_;
  Network& network_;
  std::vector<Seed> seeds_;
  std::vector<Address> addresses_;
  Time resolve_at_{};
};

}  // namespace boato
