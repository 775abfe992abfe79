// SPDX-License-Identifier: Apache-2.0
// One thing that is wrong with the overlay.
#pragma once

#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::health {

struct Subject {
  std::string_view type;  // "node", "device", "link", "topic", "queue" or "group"
  std::string name;
  std::string
      key;  // what identifies it: a node's id, the ids of a link's ends, or the name of a group's queue

  auto operator<=>(const Subject&) const = default;
};

struct Problem {
  std::string_view kind{}, title{};
  bool critical = false;
  std::vector<Subject> subjects{};
  std::string cause{}, remedy{};
  std::vector<Subject> related{};   // the nodes that the cause names
  std::optional<WallTime> since{};  // empty: no peer knows it
  // A survey can catch a healthy overlay in this state, so the problem counts only if it lasts.
  bool may_be_brief = false;
  std::uint64_t unlisted = 0;  // further subjects

  // "No quorum: topic orders. 1 of 3 replicas can vote; missing: db2, db3."
  [[nodiscard]] std::string text() const;
};

// "a, b, c and 12 more"
[[nodiscard]] std::string list_names(const std::vector<Subject>& subjects, std::uint64_t unlisted = 0);
// Joins the problems that differ only in their subjects. Critical ones come first.
[[nodiscard]] std::vector<Problem> merge_alike(std::vector<Problem> problems);

}  // namespace boato::health
