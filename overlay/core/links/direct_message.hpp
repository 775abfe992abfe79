// SPDX-License-Identifier: Apache-2.0
// A message that a service has received from a linked peer.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/wire/direct_message.hpp"

namespace boato {

struct DirectMessage {
  PeerId from;
  Incarnation incarnation;
  TopicTag topic;
  wire::Service service{};
  EventRef body;
};

}  // namespace boato
