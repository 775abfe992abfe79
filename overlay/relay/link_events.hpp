// SPDX-License-Identifier: Apache-2.0
// What the relay module reports to the core. A host reports the same for its connections.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/relay/config.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <variant>

namespace boato {

struct FrameArrived {
  LinkId link;
  EventRef envelope;  // with the body behind it, unless `body` holds that
  EventRef body;
};

struct LinkDown {
  LinkId link;
  CloseReason why{};
};

struct BacklogChanged {
  LinkId link;
  LinkBacklog backlog;
};

struct DialFailed {
  std::unique_ptr<DialWish> dial;
};

using LinkEvent = std::variant<FrameArrived, LinkUp, LinkDown, BacklogChanged, DialFailed>;

// What the classes of the relay module share. The core owns it.
struct RelayContext {
  const RelayConfig& config;
  const Self& self;
  const LinkTable& links;
  SlabPool& slabs;
  Effects& fx;
  // Whether a peer holds a ticket. It is empty in an overlay without an authority.
  std::function<bool(const PeerId&)> holds_ticket{};
  std::deque<LinkEvent> events{};
};

}  // namespace boato
