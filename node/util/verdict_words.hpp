// SPDX-License-Identifier: Apache-2.0
// The words for the verdicts of a trace. The commands and the console share them, so they cannot disagree.
#pragma once

#include "node/util/join_texts.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

// Each verdict's name in JSON, and its words. A peer with several verdicts is summed up by the last of them.
inline constexpr std::array<std::pair<std::string_view, std::string_view>, 8> verdict_table{
    {{"consumed", "consumed"},
     {"filtered", "filtered"},
     {"before_start", "before its start"},
     {"waiting", "waiting in its program"},
     {"held_back", "held back"},
     {"no_right", "without the right"},
     {"lost", "lost"},
     {"unknown", "unknown"}}};

// A name of a later release counts as unknown.
[[nodiscard]] inline std::size_t verdict_rank(std::string_view verdict) {
  const auto* const found =
      std::ranges::find(verdict_table, verdict, [](const auto& row) { return row.first; });
  return std::min(static_cast<std::size_t>(found - verdict_table.begin()), verdict_table.size() - 1);
}

// "filtered: the event fails level > 3 (level = 1)"
[[nodiscard]] inline std::string verdict_words(std::string_view verdict, std::string_view detail) {
  std::string words{verdict_table.at(verdict_rank(verdict)).second};
  return detail.empty() ? words : words.append(": ").append(detail);
}

// "sensors/# (40 times)"
[[nodiscard]] inline std::string counted_subscription(const std::string& subscription, std::uint64_t count) {
  return count == 1 ? subscription : subscription + " (" + std::to_string(count) + " times)";
}

// "a, b, c and 12 more"
[[nodiscard]] inline std::string some_names(std::span<const std::string> names, std::size_t listed_max = 20) {
  const std::size_t listed = std::min(names.size(), listed_max);
  return join_texts(names.first(listed), ", ") +
         (listed < names.size() ? " and " + std::to_string(names.size() - listed) + " more" : "");
}

class VerdictTally {
 public:
  void add(std::string_view verdict, std::uint64_t count) { counts_.at(verdict_rank(verdict)) += count; }
  // A peer that did not answer, and is not known to subscribe.
  void add_silent(std::string name) { silent_.push_back(std::move(name)); }

  // "5 subscriptions: 3 consumed, 2 unknown. No answer from 1 other peer, which may subscribe: db2."
  [[nodiscard]] std::string text() const {
    std::uint64_t all = 0;
    std::vector<std::string> parts;
    for (std::size_t rank = 0; rank < counts_.size(); ++rank) {
      all += counts_.at(rank);
      if (counts_.at(rank) > 0)
        parts.push_back(std::to_string(counts_.at(rank)).append(" ").append(verdict_table.at(rank).second));
    }
    std::string text = all == 0 ? "No subscription is known."
                                : std::to_string(all) + (all == 1 ? " subscription: " : " subscriptions: ") +
                                      join_texts(parts, ", ") + '.';
    if (silent_.empty()) return text;
    return text + " No answer from " + std::to_string(silent_.size()) +
           (silent_.size() == 1 ? " other peer" : " other peers") +
           ", which may subscribe: " + some_names(silent_) + '.';
  }

 private:
  std::array<std::uint64_t, verdict_table.size()> counts_{};
  std::vector<std::string> silent_;
};

}  // namespace boato
