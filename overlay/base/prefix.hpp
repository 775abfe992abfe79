// SPDX-License-Identifier: Apache-2.0
// The names of prefix topics. A prefix topic such as "dev/#" carries the events of every name under it.
#pragma once

#include "overlay/parse/topic_pattern.hpp"

#include <string>
#include <string_view>

namespace boato {

// Whether the text is a topic name followed by "/#". That name must not lie under "boato", and must leave
// room for the wire name.
[[nodiscard]] bool is_prefix_name(std::string_view text);

// The name in creation records and topic ids: "boato/prefix/dev" for "dev/#", and any other name unchanged.
// Release 0.1.0 accepts it as an ordinary name, so its nodes relay the record and can be replicas.
[[nodiscard]] std::string to_wire_name(std::string_view name);
[[nodiscard]] std::string from_wire_name(std::string_view name);

}  // namespace boato
