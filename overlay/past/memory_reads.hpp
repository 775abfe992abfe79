// SPDX-License-Identifier: Apache-2.0
// Answers the reads of history readers from the in-memory store.
#pragma once

#include "overlay/replica/ram_store.hpp"

namespace boato {

// The store has no last values, and does not count events backwards. Such a wish gets an empty answer.
[[nodiscard]] ReadAnswer read_memory(const RamStore& store, const ReadWish& wish);

}  // namespace boato
