// SPDX-License-Identifier: Apache-2.0
// The retention that a new topic gets if its user names none.
#pragma once

#include <boato/types.hpp>

#include <cstdint>
#include <optional>

namespace boato {

inline constexpr std::uint64_t default_disk_retention_bytes = std::uint64_t{10} << 30;

// The contract that a declaration gives a new topic. Naming any limit drops the default ones.
[[nodiscard]] inline Contract with_default_retention(Contract contract) {
  const bool has_default = contract.retain_for == Contract::default_age && contract.domain.empty() &&
                           contract.hold != Hold::checkpoint;
  const bool limited = contract.retain_bytes > 0 || contract.retain_count > 0;
  contract.retain_for = contract.age_limit();
  if (!has_default || (!limited && contract.durability == Durability::memory)) return contract;
  contract.retain_for = Duration{0};
  if (!limited) contract.retain_bytes = default_disk_retention_bytes;
  return contract;
}

// A second contract with which the declaration opens an existing topic. Earlier releases made ten minutes of
// an unset age. With checkpoints the age has no effect.
[[nodiscard]] inline std::optional<Contract> as_declared_earlier(Contract declared,
                                                                 const Contract& existing) {
  const bool was_default =
      declared.retain_for == Contract::default_age && existing.retain_for == declared.age_limit();
  if (!was_default && declared.hold != Hold::checkpoint) return std::nullopt;
  declared.retain_for = existing.retain_for;
  return declared;
}

}  // namespace boato
