// SPDX-License-Identifier: Apache-2.0
// Recognises the store of a device, which a new invitation may keep.
#pragma once

#include <string>

namespace boato {

// The store in this folder can be read, and it has an outbox and no replica.
[[nodiscard]] bool holds_only_outboxes(const std::string& folder);

}  // namespace boato
