// SPDX-License-Identifier: Apache-2.0
// Leaves and the outbox. See docs/guide/devices.md.
#pragma once

#include <boato/event.hpp>
#include <boato/peer.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// The own events of one disk topic that no quorum of its replicas holds yet.
struct OutboxTopic {
  std::string topic;
  std::uint64_t events = 0, bytes = 0;
  Duration age{};             // of the oldest event
  std::uint64_t dropped = 0;  // since this peer started
  std::string obstacle{};     // why the events cannot be delivered; empty if they only wait
};

struct DeviceState {
  bool is_leaf = false, has_outbox = false, is_offline = false;
  std::optional<NamedPeer> parent{};
  std::vector<NamedPeer> leaves{};  // whose parent this peer is
  std::vector<OutboxTopic> outbox{};
};

[[nodiscard]] DeviceState device_state(Peer& peer);

// Whether this is a leaf or a peer with an outbox, and has no neighbour. It does not wait for the peer's
// thread.
[[nodiscard]] bool is_offline(const Peer& peer);

// The next events of a topic's outbox after this one. The list is empty at the end. Errors: no_such, internal
// (the store cannot be read).
[[nodiscard]] Result<std::vector<Event>> read_outbox(Peer& peer, std::string_view topic,
                                                     const EventId& after = {});

// Deletes a topic's events from the outbox, and returns their number. Subscribers get a gap. Errors: no_such,
// not_allowed (the topic is ordered, and the events can still be delivered).
[[nodiscard]] Result<std::uint64_t> discard_outbox(Peer& peer, std::string_view topic);

}  // namespace boato
