// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/name_checks.hpp"

#include "node/util/unicode.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/peer_core.hpp"

#include <array>
#include <string>
#include <utility>

namespace boato {

Result<void> check_not_reserved(std::string_view topic) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> reserved{
      {{"boato/queue", "for work queues: use 'boato queue put NAME DATA'"},
       {"boato/request", "for request/reply: use 'boato req NAME DATA'"},
       {"boato/audit", "for the audit trail: read it with \"boato sub 'boato/audit/#'\""}}};
  for (const auto& [stem, advice] : reserved)
    if (topic.starts_with(stem) && (topic.size() == stem.size() || topic[stem.size()] == '/'))
      return Error{Errc::not_allowed, std::string{topic} + " is reserved " + std::string{advice}};
  return {};
}

bool matches_known_topic(const PeerCore& core, std::string_view pattern) {
  if (!has_wildcard(pattern)) return core.directory().find(pattern) || core.domains().prefix_of(pattern);
  bool matches = false;
  core.directory().each([&](const TopicRecord& topic) { matches |= pattern_reaches(pattern, topic.name); });
  return matches;
}

Result<void> check_no_lookalike(const PeerCore& core, std::string_view pattern) {
  for (const std::string& other : {composed(pattern), decomposed(pattern)}) {
    if (other == pattern || !matches_known_topic(core, other) || matches_known_topic(core, pattern)) continue;
    const char* form = other == composed(pattern) ? "composed form (NFC)" : "decomposed form (NFD)";
    return Error{Errc::bad_name, "'" + std::string{pattern} + "' would be another topic than the existing '" +
                                     other + "', which is in Unicode's " + form + ": use that form"};
  }
  return {};
}

}  // namespace boato
