// SPDX-License-Identifier: Apache-2.0
// The retention that a new topic gets if its user names none.
#pragma once

#include <boato/types.hpp>

#include <cstdint>

namespace boato {

inline constexpr std::uint64_t default_disk_retention_bytes = std::uint64_t{10} << 30;

// For a contract whose user gave no age limit. `limited`: the user gave a limit on its size or its count.
[[nodiscard]] inline Contract without_default_age(Contract contract, bool limited) {
  const bool disk = contract.durability == Durability::disk, held = contract.hold == Hold::checkpoint;
  if (limited || disk || held) contract.retain_for = Duration{0};
  if (!limited && disk && !held) contract.retain_bytes = default_disk_retention_bytes;
  return contract;
}

}  // namespace boato
