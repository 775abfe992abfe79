// SPDX-License-Identifier: Apache-2.0
// The predicate that selects the nodes for a topic's replicas. It is an extension of the topic's record,
// which older releases carry without understanding it. The highest version applies.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/membership/topic_record.hpp"

#include <string_view>
#include <vector>

namespace boato {

inline constexpr std::size_t placement_bytes_max = 1024;

// Empty: every storage node will do. The view lasts until the record changes.
[[nodiscard]] std::string_view placement_of(const TopicRecord& record);
// Whether a declaration with this placement succeeds. A configuration file may still hold the placement from
// before an update.
[[nodiscard]] bool accepts_placement(const TopicRecord& record, std::string_view declared);
[[nodiscard]] std::vector<std::byte> sign_first_placement(const Self& self, const TopicId& topic,
                                                          std::string_view place);
[[nodiscard]] std::vector<std::byte> sign_new_placement(const Self& self, const TopicRecord& record,
                                                        std::string_view place);

}  // namespace boato
