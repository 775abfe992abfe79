// SPDX-License-Identifier: Apache-2.0
// All that a new host needs to join a guarded overlay, as one secret line.
// The line is "boato-invitation-1:", a JSON object in base64, a colon and the object's checksum.
// tests/cli/invitation-1.txt is an example.
#pragma once

#include <boato/result.hpp>

#include "node/host/config/key_print.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct Invitation {
  static constexpr std::string_view prefix = "boato-invitation-";

  std::string name, network, authority;
  std::vector<std::string> seeds;  // empty for the first host
  Key32 network_key{}, identity{};
  std::string grant;  // signed by the authority
  bool stores = false;
  bool is_leaf = false;  // an optional key, which release 0.3.0 ignores
};

[[nodiscard]] std::string to_text(const Invitation& invitation);
// It ignores white space and a byte order mark. Errors: bad_config.
[[nodiscard]] Result<Invitation> parse_invitation(std::string text);

}  // namespace boato
