// SPDX-License-Identifier: Apache-2.0
#include "node/cli/timeline_text.hpp"

#include "node/cli/ask.hpp"
#include "node/util/printable.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"
#include "node/util/verdict_words.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t subjects_per_row = 5, rows_per_entry = 8;

std::string names_in(const Json& timeline, const char* key) {
  std::vector<std::string> names;
  for (const Json& node : timeline.value(key, Json::array())) names.push_back(node.value("name", ""));
  return printable(some_names(names));
}

}  // namespace

std::string timeline_text(const Json& timeline) {
  std::vector<std::vector<std::string>> rows{{"TIME (UTC)", "CHANGE", "SUBJECT", "DETAIL"}};
  for (const Json& entry : timeline.value("entries", Json::array())) {
    std::string time = to_text(WallTime{Duration{entry.value("time_us", Duration::rep{0})}});
    time.resize(std::size("YYYY-MM-DDTHH:MM:SS") - 1);
    std::string kind = entry.value("kind", ""), detail = entry.value("detail", "");
    // Behind a partition, each side finds the other one down.
    if (kind == "down")
      detail += " from " + some_names(entry.value("observers", std::vector<std::string>{}), 3);
    std::ranges::replace(time, 'T', ' ');
    std::ranges::replace(kind, '_', ' ');
    const auto subjects = entry.value("subjects", std::vector<std::string>{});
    for (std::size_t row = 0; row < rows_per_entry && row * subjects_per_row < subjects.size(); ++row) {
      auto part = std::span{subjects}.subspan(row * subjects_per_row);
      if (row + 1 < rows_per_entry) part = part.first(std::min(part.size(), subjects_per_row));
      rows.push_back(
          {time, printable(kind), printable(some_names(part, subjects_per_row)), printable(detail)});
    }
  }
  std::string text = rows.size() > 1 ? table(rows) : "No changes are known in this period.\n";
  if (const std::string silent = names_in(timeline, "silent"); !silent.empty())
    text += "No journal from " + silent + ": what only they have seen is missing.\n";
  if (const std::string truncated = names_in(timeline, "truncated"); !truncated.empty())
    text += "The journals of " + truncated + " no longer have all changes of this period.\n";
  return text;
}

}  // namespace boato
