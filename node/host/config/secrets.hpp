// SPDX-License-Identifier: Apache-2.0
// A peer's long-lived keys. They lie between guard pages, in memory that is locked against swapping, left out
// of core dumps and wiped when it is freed.
#pragma once

#include <boato/result.hpp>

#include "overlay/link/identity.hpp"
#include "overlay/link/link_config.hpp"

#include <memory>
#include <string>

namespace boato {

struct Secrets {
  Identity identity;
  LinkSetup link;  // it has the network keys

  struct Free {
    void operator()(Secrets* secrets) const;
  };
  using Owner = std::unique_ptr<Secrets, Free>;
  // Errors: internal.
  [[nodiscard]] static Result<Owner> make();

  // Reads the key file, and the file with the suffix ".previous" if it exists. Errors: bad_config.
  [[nodiscard]] Result<void> read_network_keys(const std::string& path);
};

}  // namespace boato
