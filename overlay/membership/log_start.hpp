// SPDX-License-Identifier: Apache-2.0
// The number below which an administrator has deleted a log's events. It is an extension of the topic's
// record, so it also reaches a replica that was down, and it takes no number in the log.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/membership/topic_record.hpp"

namespace boato {

inline constexpr std::uint8_t log_start_extension = 14;

// Empty if nothing was deleted.
[[nodiscard]] LogFloor log_start_of(const TopicRecord& record);
[[nodiscard]] std::vector<std::byte> sign_log_start(const Self& self, const TopicRecord& record,
                                                    std::uint64_t generation, std::uint64_t first);

}  // namespace boato
