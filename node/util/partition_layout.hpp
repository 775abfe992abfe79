// SPDX-License-Identifier: Apache-2.0
// How the partitions of a topic are named and counted. The note of each starts with "partitions=K", where K
// is the count when it was created. So the first added partition has the next count.
#pragma once

#include <boato/types.hpp>

#include "node/util/units.hpp"

#include <string>
#include <string_view>

namespace boato {

struct PartitionLayout {
  static constexpr std::uint32_t count_max = 1024;
  static constexpr std::string_view label = "partitions=";

  std::uint32_t count = 0;     // 0: the name has no partitions
  std::uint32_t original = 0;  // the count before any were added
  bool split = false;          // partition 0 is NAME/0; otherwise it is the plain topic NAME

  [[nodiscard]] std::string name_of(std::string_view topic, std::uint32_t index) const {
    return split || index > 0 ? std::string{topic} + '/' + std::to_string(index) : std::string{topic};
  }
  bool operator==(const PartitionLayout&) const = default;

  // 0 unless this is the contract of a partition.
  [[nodiscard]] static std::uint32_t count_in(const Contract& contract) {
    if (!contract.note.starts_with(label)) return 0;
    const std::string_view note = std::string_view{contract.note}.substr(label.size());
    const std::uint64_t number = parse_count(note.substr(0, note.find('\n'))).value_or(0);
    return number <= count_max ? static_cast<std::uint32_t>(number) : 0;
  }
  [[nodiscard]] static Contract labelled(Contract contract, std::uint32_t number) {
    if (count_in(contract) != number)
      contract.note =
          std::string{label} + std::to_string(number) + (contract.note.empty() ? "" : '\n' + contract.note);
    return contract;
  }
};

}  // namespace boato
