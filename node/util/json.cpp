// SPDX-License-Identifier: Apache-2.0
#include "node/util/json.hpp"

#include "node/util/text.hpp"

#include <vector>

namespace boato {
namespace {

constexpr std::size_t json_depth_max = 64;
constexpr std::size_t json_keys_max = 1024;

Result<void> check_shape(std::string_view text) {
  std::vector<std::size_t> keys;  // of each open object or array
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string) {
      i += c == '\\' ? 1 : 0;
      in_string = c != '"';
      continue;
    }
    in_string = c == '"';
    if (c == '[' || c == '{') keys.push_back(0);
    if ((c == ']' || c == '}') && !keys.empty()) keys.pop_back();
    if (keys.size() > json_depth_max)
      return Error{Errc::bad_config,
                   "the JSON is nested deeper than " + std::to_string(json_depth_max) + " levels"};
    if (c == ':' && !keys.empty() && ++keys.back() > json_keys_max)
      return Error{Errc::bad_config,
                   "a JSON object has more than " + std::to_string(json_keys_max) + " keys"};
  }
  return {};
}

}  // namespace

Result<Json> parse_json(std::string_view text) {
  if (const auto shape = check_shape(text); !shape) return shape.error();
  // The library takes a NUL for the end of the text.
  if (text.find('\0') != std::string_view::npos)
    return Error{Errc::bad_config, "not JSON: it contains a NUL byte"};
  try {
    return Json::parse(text);
  } catch (const Json::exception& error) {
    constexpr std::size_t shown_max = 200;
    const std::string_view what = error.what();  // "[json.exception.NAME.ID] CAUSE"
    return Error{Errc::bad_config, "not JSON: " + printable(what.substr(what.find(']') + 2, shown_max))};
  }
}

}  // namespace boato
