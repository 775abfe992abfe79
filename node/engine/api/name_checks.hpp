// SPDX-License-Identifier: Apache-2.0
// The checks of a topic name that go beyond its syntax.
#pragma once

#include <boato/result.hpp>

#include <string_view>

namespace boato {

class PeerCore;

// Refuses the topics that only queues, request/reply and the audit trail publish to. Errors: not_allowed.
[[nodiscard]] Result<void> check_not_reserved(std::string_view topic);

// Refuses a name or pattern that matches no known topic while its composed (NFC) or decomposed (NFD) form
// does. The two forms look the same, but would be different topics. Loop thread only. Errors: bad_name.
[[nodiscard]] Result<void> check_no_lookalike(const PeerCore& core, std::string_view pattern);

// Loop thread only.
[[nodiscard]] bool matches_known_topic(const PeerCore& core, std::string_view pattern);

}  // namespace boato
