// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/summary_reference.hpp"

#include "overlay/interest/values.hpp"

namespace boato {
namespace {

constexpr std::string_view names_reference = "$levels >= 0 OR $topic = '#summary ";
constexpr std::string_view content_reference = "$size >= 0 OR $topic = '#summary ";

}  // namespace

bool SummaryReference::is_one(std::string_view interest) {
  return interest.starts_with(names_reference) || interest.starts_with(content_reference);
}

std::optional<SummaryReference> SummaryReference::parse(std::string_view interest) {
  if (!is_one(interest)) return std::nullopt;
  const bool only_names = interest.starts_with(names_reference);
  const std::string_view quoted = interest.substr((only_names ? names_reference : content_reference).size());
  std::string rest;
  for (std::size_t i = 0; i + 1 < quoted.size(); i += quoted[i] == '\'' ? 2 : 1) rest += quoted[i];
  const std::size_t space = rest.find(' ');
  SummaryReference reference{rest.substr(0, space), std::nullopt, only_names};
  if (space != std::string::npos) {
    auto added = Predicate::parse(rest.substr(space + 1));
    if (!added) return std::nullopt;
    reference.added = std::move(*added);
  }
  // Further conditions may follow the string.
  if (reference.text() != interest) return std::nullopt;
  return reference;
}

std::string SummaryReference::text() const {
  const std::string quoted = to_text(Literal{digest + (added ? " " + added->text() : "")});
  std::string whole = std::string{only_names ? names_reference : content_reference} + quoted.substr(1);
  return whole.size() <= predicate_bytes_max ? whole : std::string{};
}

bool SummaryReference::permits(const FilterSummary& summary) const {
  return !only_names || (summary.reads_only_names() && (!added || reads_only_names(*added)));
}

std::string interest_in_words(std::string_view interest) {
  const auto reference = SummaryReference::parse(interest);
  if (!reference) return std::string{interest};
  return "summary " + reference->digest.substr(0, 8) +
         (reference->added ? " OR " + reference->added->text() : "");
}

}  // namespace boato
