// SPDX-License-Identifier: Apache-2.0
// Reads the name of a topic from the record that its replica has stored.
#pragma once

#include "overlay/link/sodium.hpp"
#include "overlay/membership/genesis.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace boato {

[[nodiscard]] inline std::optional<std::string> stored_topic_name(std::string_view stored) {
  wire::StatementView genesis;
  if (!wire::parse_statement(bytes(stored), genesis)) return std::nullopt;
  const auto record = decode_genesis(fast_crypto(), genesis);
  return record ? std::optional{record->name} : std::nullopt;
}

}  // namespace boato
