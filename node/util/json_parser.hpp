// SPDX-License-Identifier: Apache-2.0
// Parses untrusted JSON. Depth and width are checked first, because copying a value recurses and adding a
// member takes linear time. Header-only, because the tools share it.
#pragma once

#include <boato/result.hpp>

#include "node/util/json.hpp"
#include "node/util/printable.hpp"

#include <algorithm>
#include <cstdint>
#include <new>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// Follows the nesting of a JSON text byte by byte, without building its values.
class JsonShape {
 public:
  JsonShape(std::size_t depth_max, std::size_t members_max)
      : depth_max_{depth_max}, members_max_{members_max} {}

  // Takes bytes up to the end of the outermost value or the first problem, and returns their number.
  [[nodiscard]] std::size_t take(std::string_view text) {
    const auto is_special = [](char c) {
      return c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' ';
    };
    const auto* at = text.begin();
    while (at != text.end()) {
      if (in_string_ && !escaped_) at = std::find_if(at, text.end(), is_special);
      if (at != text.end() && (!add(*at++) || open_.empty())) break;
    }
    return static_cast<std::size_t>(at - text.begin());
  }

  [[nodiscard]] const std::string& problem() const { return problem_; }  // empty: none
  [[nodiscard]] std::size_t depth() const { return open_.size(); }
  [[nodiscard]] std::size_t values() const { return values_; }    // so far
  [[nodiscard]] std::size_t members() const { return members_; }  // of all objects so far

 private:
  bool add(char c) {
    if (static_cast<unsigned char>(c) < ' ' && (in_string_ || (c != '\n' && c != '\r' && c != '\t')))
      return refuse("this is not valid JSON: it contains an unescaped control character");
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
      return true;
    }
    in_string_ = c == '"';
    values_ += c == ',' || c == '{' || c == '[' ? 1 : 0;
    members_ += c == ':' ? 1 : 0;
    if (c == '{' || c == '[') open_.push_back(0);
    if ((c == '}' || c == ']') && !open_.empty()) open_.pop_back();
    if (open_.size() > depth_max_)
      return refuse("the nesting exceeds the limit of " + std::to_string(depth_max_) + " levels");
    if (c == ':' && !open_.empty() && ++open_.back() > members_max_)
      return refuse("an object exceeds the limit of " + std::to_string(members_max_) + " members");
    return true;
  }
  bool refuse(std::string problem) { return problem_ = std::move(problem), false; }

  std::size_t depth_max_, members_max_, values_ = 0, members_ = 0;
  std::vector<std::size_t> open_;  // the members of each open object or array
  bool in_string_ = false, escaped_ = false;
  std::string problem_;
};

[[nodiscard]] inline std::size_t count_members(const Json& root) {
  std::size_t members = 0;
  for (std::vector<const Json*> open{&root}; !open.empty();) {
    const Json& value = *open.back();
    open.pop_back();
    members += value.is_object() ? value.size() : 0;
    for (const Json& inner : value)
      if (inner.is_structured()) open.push_back(&inner);
  }
  return members;
}

// Finds the first name that occurs twice in one object.
struct RepeatedName {
  std::vector<std::set<std::string>> open;
  std::string name;

  bool start_object(std::size_t) { return open.emplace_back(), true; }
  bool end_object() { return open.pop_back(), true; }
  bool key(const std::string& key) { return open.back().insert(name = key).second; }
  // The rest of the library's SAX interface.
  static bool null() { return true; }
  static bool boolean(bool) { return true; }
  static bool number_integer(std::int64_t) { return true; }
  static bool number_unsigned(std::uint64_t) { return true; }
  static bool number_float(double, const std::string&) { return true; }
  static bool string(const std::string&) { return true; }
  static bool binary(const Json::binary_t&) { return true; }
  static bool start_array(std::size_t) { return true; }
  static bool end_array() { return true; }
  static bool parse_error(std::size_t, const std::string&, const Json::exception&) { return false; }
};

// `shape` has taken all of the text. Errors: bad_config, which names the cause.
[[nodiscard]] inline Result<Json> parse_json(std::string_view text, const JsonShape& shape) {
  constexpr std::size_t shown_max = 200;
  try {
    Json value = Json::parse(text);
    if (count_members(value) == shape.members()) return value;
    RepeatedName repeated;  // the library has kept only its last value
    Json::sax_parse(text, &repeated);
    return Error{Errc::bad_config,
                 "an object has the field '" + printable(repeated.name.substr(0, shown_max)) + "' twice"};
  } catch (const std::bad_alloc&) {
    return Error{Errc::bad_config, "the JSON does not fit into the memory of this process"};
  } catch (const Json::exception& error) {
    // "[json.exception.NAME.ID] parse error at line 1, column 2: CAUSE". The line is not that of the file.
    std::string_view what = error.what();
    what.remove_prefix(what.find(']') + 2);
    if (constexpr std::string_view first_line = "parse error at line 1, "; what.starts_with(first_line))
      what.remove_prefix(first_line.size());
    return Error{Errc::bad_config, "this is not valid JSON: " + printable(what.substr(0, shown_max))};
  }
}

[[nodiscard]] inline Result<Json> parse_json(std::string_view text, std::size_t depth_max,
                                             std::size_t members_max) {
  JsonShape shape{depth_max, members_max};
  for (std::string_view rest = text; !rest.empty();) {
    rest.remove_prefix(shape.take(rest));
    if (!shape.problem().empty()) return Error{Errc::bad_config, shape.problem()};
  }
  return parse_json(text, shape);
}

}  // namespace boato
