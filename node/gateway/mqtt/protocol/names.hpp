// SPDX-License-Identifier: Apache-2.0
// Topic names and topic filters.
#pragma once

#include "overlay/parse/topic_pattern.hpp"

#include <string_view>

namespace boato::gateway::mqtt {

// UTF-8 without control characters and non-characters. A subscriber may close its connection when it gets
// one of those, and would then get the same message again (MQTT 5, section 5.4.9).
[[nodiscard]] bool is_string(std::string_view text);
[[nodiscard]] bool is_name(std::string_view text);
// It also checks the form "$share/GROUP/FILTER". A filter has at most 256 levels.
[[nodiscard]] bool is_filter(std::string_view text);
[[nodiscard]] inline bool is_shared(std::string_view filter) { return filter.starts_with("$share/"); }
// The filter without "$share/GROUP/".
[[nodiscard]] std::string_view plain_filter(std::string_view filter);
[[nodiscard]] bool matches(std::string_view filter, std::string_view name);
// The text with which all matching names begin.
[[nodiscard]] std::string_view literal_prefix(std::string_view filter);

}  // namespace boato::gateway::mqtt
