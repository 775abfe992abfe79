// SPDX-License-Identifier: Apache-2.0
// The peer that serves the fuzz targets of the control socket. It has no address.
#pragma once

#include "node/server/hub/configured_hub.hpp"

#include <cstdlib>
#include <optional>

namespace boato {

// A new peer now and then keeps the memory level, and a failure reproducible from few inputs.
inline Hub& shared_hub() {
  constexpr unsigned inputs_per_peer = 200;
  static const auto config = Config::load({.file = "/dev/null"});
  static std::optional<Peer> peer;
  static std::optional<Hub> hub;
  static unsigned inputs = 0;
  if (inputs++ % inputs_per_peer != 0) return *hub;
  hub.reset();
  if (peer) static_cast<void>(peer->close(Duration{0}));
  Options options;
  options.listen.clear();
  auto started = Peer::start(options);
  if (!config || !started) std::abort();
  peer.emplace(std::move(*started));
  return hub.emplace(*peer, hub_owner_for(*config));
}

}  // namespace boato
