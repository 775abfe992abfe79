// SPDX-License-Identifier: Apache-2.0
// All that a Leaf starts from. It is complete, with the peer's id, before the engine exists.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/engine.hpp"
#include "node/host/base/endpoint.hpp"
#include "overlay/base/network_id.hpp"
#include "overlay/link/link_config.hpp"

namespace boato::wasm {

// Its members point at each other, so it stays where it is.
struct LeafSetup {
  Identity identity;
  std::string name, key_print;
  std::vector<std::byte> attributes, ticket;
  std::uint64_t tickets_held = 0;
  Self self;
  LinkSetup link;
  EngineSettings engine;
  std::vector<Endpoint> seeds;
  bool has_tcp = false;       // False in a browser.
  bool dials_others = false;  // False: only seeds are dialled, and circuits lead to the other peers.
};

// `options.invitation` is a line. Errors: bad_config.
[[nodiscard]] Result<std::unique_ptr<LeafSetup>> make_setup(Options options, bool has_tcp);

[[nodiscard]] Key32 random_key();
[[nodiscard]] std::uint64_t random_number();

}  // namespace boato::wasm
