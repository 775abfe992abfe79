// SPDX-License-Identifier: Apache-2.0
// What a peer's outbox holds for one topic.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>
#include <string>

namespace boato {

struct OutboxView {
  TopicTag tag;
  std::string topic;
  std::uint64_t events = 0, bytes = 0;
  std::uint64_t oldest_us = 0;  // the time of the first event
  std::uint64_t dropped = 0;    // since the start: to make room, by request, or because the store lost them
  std::string obstacle{};       // why the events cannot be delivered; empty if they only wait
};

}  // namespace boato
