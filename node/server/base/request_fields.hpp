// SPDX-License-Identifier: Apache-2.0
// Reads the fields of a request on the control socket. A missing field has the type's empty value.
#pragma once

#include "node/util/json.hpp"

#include <cstdint>
#include <string>

namespace boato {

[[nodiscard]] inline std::string text_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

[[nodiscard]] inline std::uint64_t number_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

[[nodiscard]] inline bool flag_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_boolean() && found->get<bool>();
}

}  // namespace boato
