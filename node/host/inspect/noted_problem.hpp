// SPDX-License-Identifier: Apache-2.0
// A problem of the health model, as the timeline records it.
#pragma once

#include <string>
#include <string_view>

namespace boato {

struct NotedProblem {
  std::string key;  // as problem_key() returns it
  std::string subject, title, cause;
};

// `subject` is the name of a topic, or the id of a node.
[[nodiscard]] inline std::string problem_key(std::string_view kind, std::string_view subject) {
  return std::string{kind}.append(" ").append(subject);
}

}  // namespace boato
