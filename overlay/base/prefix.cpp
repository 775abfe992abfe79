// SPDX-License-Identifier: Apache-2.0
#include "overlay/base/prefix.hpp"

#include "overlay/base/text.hpp"

namespace boato {
namespace {

constexpr std::string_view prefix_ending = "/#", wire_beginning = "boato/prefix/";

std::string_view stem_of(std::string_view prefix) {
  return prefix.substr(0, prefix.size() - prefix_ending.size());
}

}  // namespace

bool is_prefix_name(std::string_view text) {
  return text.ends_with(prefix_ending) && !text.starts_with("boato/") &&
         is_topic_name(std::string{wire_beginning}.append(stem_of(text)));
}

std::string to_wire_name(std::string_view name) {
  return is_prefix_name(name) ? std::string{wire_beginning}.append(stem_of(name)) : std::string{name};
}

std::string from_wire_name(std::string_view name) {
  if (!name.starts_with(wire_beginning)) return std::string{name};
  const std::string prefix = std::string{name.substr(wire_beginning.size())}.append(prefix_ending);
  return is_prefix_name(prefix) ? prefix : std::string{name};
}

}  // namespace boato
