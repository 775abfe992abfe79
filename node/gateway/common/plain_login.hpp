// SPDX-License-Identifier: Apache-2.0
// The SASL mechanism PLAIN.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace boato::gateway {

struct NameAndPassword {
  std::string name, password;
};

// The response is an identity to act as, which is ignored, then NUL, the name, NUL and the password.
[[nodiscard]] inline std::optional<NameAndPassword> read_plain(std::string_view response) {
  const std::size_t first = response.find('\0'), second = response.find('\0', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  return NameAndPassword{std::string{response.substr(first + 1, second - first - 1)},
                         std::string{response.substr(second + 1)}};
}

}  // namespace boato::gateway
