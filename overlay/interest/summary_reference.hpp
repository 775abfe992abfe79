// SPDX-License-Identifier: Apache-2.0
// A roster entry has room for 1 KiB of predicate. A member with more names its FilterSummary there:
//   $size >= 0 OR $topic = '#summary DIGEST ADDED'
// ADDED is a predicate for the subscriptions that are newer than the summary, or nothing.
// The whole is a predicate that is always true. A peer that lacks the summary therefore sends every event.
// If only names are read, `$levels` replaces `$size`, so that a grant for some names permits the entry.
#pragma once

#include "overlay/interest/filter_summary.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace boato {

struct SummaryReference {
  std::string digest;
  std::optional<Predicate> added{};
  bool only_names = false;

  [[nodiscard]] static bool is_one(std::string_view interest);
  [[nodiscard]] static std::optional<SummaryReference> parse(std::string_view interest);
  // The canonical text. Empty: it exceeds a limit of predicates.
  [[nodiscard]] std::string text() const;

  // `summary` is the one that has the digest.
  [[nodiscard]] bool permits(const FilterSummary& summary) const;
  [[nodiscard]] bool matches(const FilterSummary& summary, const Subject& event) const {
    return summary.matches(event) || (added && added->matches(event));
  }
};

// The interest of a roster entry, for people.
[[nodiscard]] std::string interest_in_words(std::string_view interest);

}  // namespace boato
