// SPDX-License-Identifier: Apache-2.0
// Access to the topics of boato's own services. Any thread but the loop's.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/api/name_checks.hpp"

#include <optional>
#include <string_view>

namespace boato {

// Peer::topic without check_not_reserved, for administration.
[[nodiscard]] Result<Topic> open_any_topic(Peer& peer, std::string_view name,
                                           std::optional<Contract> contract = {},
                                           Duration within = std::chrono::seconds{5});

// Refuses a group with hidden members. Errors: not_allowed.
[[nodiscard]] Result<void> check_members_visible(const Topic& topic);

// Adds a publish to the audit trail that was refused before it reached Topic::publish. It never waits.
void audit_refusal(Peer& peer, std::string_view topic, const Error& error);

}  // namespace boato
