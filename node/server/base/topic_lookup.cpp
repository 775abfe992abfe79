// SPDX-License-Identifier: Apache-2.0
#include "node/server/base/topic_lookup.hpp"

#include "node/host/api/lookup.hpp"
#include "node/util/text.hpp"
#include "node/util/unicode.hpp"
#include "overlay/parse/topic_pattern.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {

std::optional<TopicInfo> lookup_topic(const Peer& peer, const std::string& name) {
  constexpr std::size_t name_bytes_max = 255;
  if (name.size() > name_bytes_max) return std::nullopt;
  if (auto info = find_topic(peer, name)) return info;
  for (std::string above = name;; above.resize(above.rfind('/'))) {
    if (auto prefix = find_topic(peer, above + "/#")) {
      prefix->contract.domain = std::exchange(prefix->name, name);
      return prefix;
    }
    if (above.find('/') == std::string::npos) return std::nullopt;
  }
}

Result<void> check_composed(const Peer& peer, std::string_view pattern) {
  const std::string normal = composed(pattern);
  const auto is_meant = [&](const TopicInfo& info) {
    return composed(info.name) != info.name && pattern_reaches(pattern, info.name);
  };
  if (normal == pattern || std::ranges::any_of(peer.topics(), is_meant)) return {};
  return Error{Errc::bad_name,
               "'" + printable(pattern) +
                   "' is not in Unicode's composed form (NFC), and would be another topic than '" +
                   printable(normal) + "': use the composed name"};
}

bool all_topics_ready(const Peer& peer, std::string_view pattern) {
  // An entry without a topic means that the peer is still learning which topics exist.
  const auto unnamed = [](const Recovering& entry) { return entry.topic.empty(); };
  if (std::ranges::any_of(peer.recovering(), unnamed) && !peer.topology().links.empty()) return false;
  return std::ranges::all_of(peer.topics(), [&](const TopicInfo& info) {
    return info.ready || !pattern_reaches(pattern, info.name);
  });
}

}  // namespace boato
