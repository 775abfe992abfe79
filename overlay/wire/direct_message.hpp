// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/codec.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>

namespace boato::wire {

// Wire values. A message for an unknown service is ignored.
enum class Service : std::uint8_t {
  queue_keeper = 1,
  queue_client = 2,
  responder = 3,
  requester = 4,
  last_values = 5,
  pacing = 6,
  cursors = 7,
  reports = 8,
  keys = 9,
  starts = 10,
  devices = 11
};

// The body belongs to the service. The link authenticates the sender, so nothing is signed.
struct Direct {
  static constexpr Kind kind = Kind::direct;
  TopicTag topic;
  std::uint8_t service = 0;
  static constexpr auto fields = Fields<&Direct::topic, &Direct::service>{};
};

}  // namespace boato::wire
