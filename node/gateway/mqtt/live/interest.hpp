// SPDX-License-Identifier: Apache-2.0
// Turns topic filters into a predicate on $key that matches at least their names.
#pragma once

#include <compare>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway::mqtt {

// One key, or all keys that begin with a text.
struct KeyTerm {
  std::string text;
  bool exact = false;

  [[nodiscard]] static KeyTerm of(std::string_view filter);
  [[nodiscard]] bool covers(const KeyTerm& other) const {
    return exact ? *this == other : other.text.starts_with(text);
  }
  auto operator<=>(const KeyTerm&) const = default;
};

// Shortens and merges the terms until their predicate is within boato's limits.
[[nodiscard]] std::vector<KeyTerm> summarize(const std::map<KeyTerm, std::size_t>& terms);
[[nodiscard]] std::string predicate_of(const std::vector<KeyTerm>& terms);

}  // namespace boato::gateway::mqtt
