// SPDX-License-Identifier: Apache-2.0
// Error messages for topics that cannot be opened.
#pragma once

#include <boato/result.hpp>
#include <boato/topic.hpp>

#include "overlay/core/directory/lookup_state.hpp"

#include <cstdint>
#include <string>

namespace boato {

[[nodiscard]] Error under_prefix_error(const std::string& name, const std::string& prefix);
// Names the limit that was reached: the directory's, or else the number of open topics.
[[nodiscard]] Error limit_error(const std::string& name, bool directory_full);
// Explains an error code of PeerCore::open_topic or PeerCore::subscribe_pattern.
[[nodiscard]] Error open_error(Errc code, const std::string& name);
// Names the fields in which a declaration differs from the existing topic.
[[nodiscard]] Error conflict_error(const std::string& name, const Contract& existing,
                                   const Contract& declared);
// Explains that the topic's order does not provide the order that a subscription requested.
[[nodiscard]] Error order_error(const std::string& name, Order provided, Order requested);
// The peer cannot say whether the name exists. The state is not `answered`.
[[nodiscard]] Error unknown_name_error(const std::string& name, LookupState lookup);
[[nodiscard]] Error has_partitions_error(const std::string& name, std::uint32_t count,
                                         const std::string& more = {});
[[nodiscard]] Error later_release_error(const std::string& name);
[[nodiscard]] Error placement_error(const std::string& name);
// Refuses the contracts that cannot be unsigned.
[[nodiscard]] Result<void> check_signing(const std::string& name, const Contract& contract);

}  // namespace boato
