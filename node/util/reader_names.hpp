// SPDX-License-Identifier: Apache-2.0
// The names under which people see consumer groups and durable cursors.
#pragma once

#include <string>
#include <string_view>

namespace boato {

// The bound queue of a group is called group/NAME/HASH. Returns NAME, or nothing for another queue.
[[nodiscard]] inline std::string group_of_bound_queue(std::string_view queue) {
  constexpr std::string_view prefix = "group/";
  const std::size_t end = queue.rfind('/');
  if (!queue.starts_with(prefix) || end < prefix.size()) return {};
  return std::string{queue.substr(prefix.size(), end - prefix.size())};
}

// Returns "group shipping" or "queue errors" for the cursor of a binding, and otherwise its own name.
[[nodiscard]] inline std::string cursor_label(const std::string& name, const std::string& queue) {
  if (queue.empty()) return name;
  const std::string group = group_of_bound_queue(queue);
  return group.empty() ? "queue " + queue : "group " + group;
}

}  // namespace boato
