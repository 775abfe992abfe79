// SPDX-License-Identifier: Apache-2.0
// JSON in the order in which keys were put in.
#pragma once

#include <boato/result.hpp>

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

namespace boato {

using Json = nlohmann::ordered_json;

// Reads JSON from outside the program. Errors: bad_config, which names the cause. The depth and the number of
// keys in an object are checked first, because copying a value recurses and adding a key is linear.
[[nodiscard]] Result<Json> parse_json(std::string_view text);

// One line, without its end. Never throws: bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] inline std::string to_line(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace boato
