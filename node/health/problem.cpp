// SPDX-License-Identifier: Apache-2.0
#include "node/health/problem.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace boato::health {

std::string list_names(const std::vector<Subject>& subjects, std::uint64_t unlisted) {
  constexpr std::size_t listed_max = 10;
  std::string text;
  for (std::size_t i = 0; i < subjects.size() && i < listed_max; ++i) {
    const Subject& subject = subjects[i];
    if (i > 0) text += ", ";
    if (subject.type != "node" && subject.type != "device" && subject.type != "link")
      text.append(subject.type).append(" ");
    text += subject.name;
  }
  unlisted += subjects.size() - std::min(subjects.size(), listed_max);
  if (unlisted > 0) text += " and " + std::to_string(unlisted) + " more";
  return text;
}

std::string Problem::text() const {
  return std::string{title} + ": " + list_names(subjects, unlisted) + (cause.empty() ? "." : ". " + cause);
}

std::vector<Problem> merge_alike(std::vector<Problem> problems) {
  std::vector<Problem> merged;
  std::map<std::tuple<std::string_view, bool, std::string, std::string>, std::size_t> places;
  for (Problem& problem : problems) {
    const auto [place, is_new] =
        places.try_emplace({problem.kind, problem.critical, problem.cause, problem.remedy}, merged.size());
    if (is_new) {
      merged.push_back(std::move(problem));
      continue;
    }
    Problem& first = merged[place->second];
    first.subjects.insert(first.subjects.end(), problem.subjects.begin(), problem.subjects.end());
    first.since = std::min(first.since, problem.since);
  }
  for (Problem& problem : merged) {
    std::ranges::sort(problem.subjects);
    problem.subjects.erase(std::ranges::unique(problem.subjects).begin(), problem.subjects.end());
  }
  std::ranges::stable_partition(merged, &Problem::critical);
  return merged;
}

}  // namespace boato::health
