// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/peer.hpp>

#include "node/host/base/host_common.hpp"
#include "node/host/config/secrets.hpp"
#include "node/host/config/settings.hpp"

namespace boato {

// What a peer is made from, all of it checked.
struct HostParts {
  Options options;
  Settings settings;
  Secrets::Owner secrets;
  std::vector<std::byte> attributes;  // encoded
  std::shared_ptr<HostCommon> common;
  std::string store_folder;  // empty: this peer keeps nothing
  std::string catalog_path;  // empty: this peer remembers nothing
  std::string nodes_path;    // the same
  std::string access_path;   // the same
  bool restarted = false;    // its identity comes from an earlier run
};

}  // namespace boato
