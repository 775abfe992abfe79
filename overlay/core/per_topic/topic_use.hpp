// SPDX-License-Identifier: Apache-2.0
// How the application uses a topic that it opens.
#pragma once

#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string_view>

namespace boato {

enum class Use : std::uint8_t { subscribe, publish };

// The options of a subscriber.
struct Taking {
  std::string_view interest = "TRUE";  // used if the topic has no local subscriber yet
  std::optional<Order> order{};        // a weaker order than the contract's
  bool from_first_event = false;       // the subscriber is older than the topic
};

}  // namespace boato
