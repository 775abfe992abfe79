// SPDX-License-Identifier: Apache-2.0
// Finds topics in the list of a peer, including the names under prefix topics, which are not listed.
#pragma once

#include <boato/peer.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace boato {

// A name under a prefix topic is described by that topic, with the prefix as its domain.
[[nodiscard]] std::optional<TopicInfo> lookup_topic(const Peer& peer, const std::string& name);

// Whether every known topic that the pattern can match is ready.
[[nodiscard]] bool all_topics_ready(const Peer& peer, std::string_view pattern);

// Refuses a name or pattern that is not in Unicode's composed form (NFC), because it looks like another one.
// A topic that exists under such a name stays usable. Errors: bad_name.
[[nodiscard]] Result<void> check_composed(const Peer& peer, std::string_view pattern);

}  // namespace boato
