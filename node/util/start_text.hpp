// SPDX-License-Identifier: Apache-2.0
// Where a subscription begins, as people write it: now, beginning, last, last:10, 1200, 5m-ago,
// 2026-12-17T08:30:00Z.
#pragma once

#include <boato/result.hpp>
#include <boato/subscription.hpp>

#include <optional>
#include <string_view>

namespace boato {

// Errors: bad_config, with the forms there are.
[[nodiscard]] Result<Start> parse_start(std::string_view text);

// "PEER:INCARNATION:SEQ", as events are printed.
[[nodiscard]] std::optional<EventId> parse_event_id(std::string_view text);

}  // namespace boato
