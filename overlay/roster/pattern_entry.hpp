// SPDX-License-Identifier: Apache-2.0
// A pattern entry is one roster entry for many topics. It has no topic id, and is valid in every topic whose
// name one of its patterns matches. Its issuer signs it once, and each other peer verifies it once. It only
// says "this peer receives every event", so any other statement needs an entry for the single topic.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/roster/member.hpp"
#include "overlay/wire/records.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace boato {

[[nodiscard]] inline bool is_pattern_entry(const MemberRecord& entry) {
  return (entry.flags & wire::flag_by_pattern) != 0;
}

// Whether the entry may stand in the roster of this topic.
[[nodiscard]] bool is_valid_in(const MemberRecord& entry, const TopicId& topic, std::string_view name);

// The body of this peer's pattern entry. It lists the first patterns, as far as they fit.
[[nodiscard]] std::vector<std::byte> pattern_entry_body(const Self& self, const wire::RelayHints& relays,
                                                        std::span<const std::string> patterns);

// The statements of a frame's body, without the pattern entries.
[[nodiscard]] std::vector<std::byte> without_pattern_entries(Bytes statements);

}  // namespace boato
