// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/util/start_text.hpp"

#include <optional>
#include <string>
#include <utility>

namespace boato {

// Reads PEER:INCARNATION:SEQ, in which PEER may be a name. The result has that text, and the id without its
// publisher.
[[nodiscard]] inline std::optional<std::pair<std::string, EventId>> split_event_id(const std::string& text) {
  const std::size_t colon = text.find(':');
  if (colon == 0 || colon == std::string::npos) return std::nullopt;
  const auto event = parse_event_id(to_text(PeerId{}) + text.substr(colon));
  if (!event) return std::nullopt;
  return std::pair{text.substr(0, colon), *event};
}

}  // namespace boato
