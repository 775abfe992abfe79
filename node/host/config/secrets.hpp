// SPDX-License-Identifier: Apache-2.0
// A peer's long-lived keys, in locked memory.
#pragma once

#include <boato/result.hpp>

#include "node/host/config/locked.hpp"
#include "overlay/link/identity.hpp"
#include "overlay/link/link_config.hpp"

#include <string>

namespace boato {

struct Secrets {
  Identity identity;
  LinkSetup link;  // it has the network keys

  using Owner = Locked<Secrets>;
  // Errors: internal.
  [[nodiscard]] static Result<Owner> make() { return make_locked<Secrets>(); }

  // Reads the key file, and the file with the suffix ".previous" if it exists. Errors: bad_config.
  [[nodiscard]] Result<void> read_network_keys(const std::string& path);
};

}  // namespace boato
