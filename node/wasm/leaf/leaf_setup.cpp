// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/leaf/leaf_setup.hpp"

#include <boato/version.hpp>

#include "node/host/config/invited_peer.hpp"
#include "node/host/config/key_print.hpp"
#include "node/util/units.hpp"
#include "node/wasm/leaf/leaf_ports.hpp"
#include "overlay/base/incarnation.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"

#include <unistd.h>

namespace boato::wasm {
namespace {

template <class T>
T random_value() {
  T value{};
  BOATO_CHECK(::getentropy(&value, sizeof value) == 0);
  return value;
}

Result<void> read_seeds(const Options& options, LeafSetup& setup) {
  for (const std::string& list : options.join) {
    for (const std::string& text : parse_list(list)) {
      auto seed = parse_endpoint(text);
      if (!seed) return seed.error();
      if (seed->port == 0)
        return Error{Errc::bad_config,
                     "join: '" + text + "' has port 0: write the port the other peer listens on"};
      if (!seed->is_url() && !setup.has_tcp)
        return Error{Errc::bad_config,
                     "join: a browser cannot reach '" + text + "': give a ws:// or wss:// URL"};
      setup.seeds.push_back(std::move(*seed));
    }
  }
  if (setup.seeds.empty()) return Error{Errc::bad_config, "join must name a node, such as wss://host/boato"};
  return {};
}

// The proportions are those of read_settings() in the native host.
Result<void> set_limits(const Options& options, LeafSetup& setup) {
  if (options.memory_max < std::size_t{16} << 20 || options.memory_max > std::size_t{2} << 30)
    return Error{Errc::bad_config, "memory_max must be at least 16 MiB, and at most 2 GiB"};
  setup.engine.memory_max = options.memory_max;
  setup.engine.outbox_bytes_max = options.memory_max / 32;
  CoreConfig& core = setup.engine.core;
  core.cache.bytes_max = core.hold_bytes_max = core.replication.ram.bytes_max = options.memory_max / 4;
  core.relay.all_buffer_bytes_max = options.memory_max / 4;
  core.relay.enabled = core.relay.punches = false;
  core.dialer.after_denied = std::chrono::seconds{10};
  core.multicast.payload_max = wire::payload_bytes_limit;
  setup.link.limits.data_frame_bytes_max = wire::payload_bytes_limit + (std::size_t{64} << 10);
  return {};
}

Result<void> read_invitation(Options& options, LeafSetup& setup, Key32& seed) {
  InvitedPeer invited;
  if (auto read = invited.read_line(options.invitation, options); !read) return read;
  seed = invited.identity;
  setup.link.network_key = invited.network_key;
  setup.key_print = fingerprint(invited.network_key);
  setup.engine.access.own_grant = invited.grant;
  for (const auto& [name, value] : options.set)
    if (name == "access.authority" && !from_text(value, setup.engine.core.access.authority.emplace()))
      return Error{Errc::bad_config, "the invitation is damaged or incomplete: copy it again"};
  return {};
}

Result<void> describe(const Options& options, LeafSetup& setup) {
  if (options.name.size() > 64 || !is_utf8(options.name))
    return Error{Errc::bad_config, "the peer name must be UTF-8 of at most 64 bytes"};
  if (options.network.empty())
    return Error{Errc::bad_config, "the network name is empty: omit it to use 'default'"};
  setup.attributes.resize(wire::attribute_bytes_max);
  const auto size = wire::encode_attributes(options.attributes, setup.attributes);
  if (!size && size.error() == Errc::bad_name)
    return Error{Errc::bad_config, "peer attribute names must be non-empty, unique and valid UTF-8"};
  if (!size || *size > 256)
    return Error{Errc::bad_config, "the peer's attributes are too large: the limit is 256 bytes in total"};
  setup.attributes.resize(*size);
  setup.name = options.name.empty() ? to_text(setup.identity.id).substr(0, 8) : options.name;

  Self& self = setup.self;
  self.crypto = &fast_crypto();
  self.network = network_id(*self.crypto, options.network);
  self.id = setup.identity.id;
  self.incarnation = setup.identity.incarnation;
  self.secret = &setup.identity.secret;
  self.name = setup.name;
  self.attributes = setup.attributes;
  self.release = version;
  self.key_prints = setup.key_print;
  self.flags |= wire::leaf_flags | wire::flag_no_inbound;
  return {};
}

}  // namespace

Key32 random_key() { return random_value<Key32>(); }
std::uint64_t random_number() { return random_value<std::uint64_t>(); }

Result<std::unique_ptr<LeafSetup>> make_setup(Options options, bool has_tcp) {
  auto setup = std::make_unique<LeafSetup>();
  setup->has_tcp = setup->dials_others = has_tcp;
  Key32 seed = random_key();
  if (!options.invitation.empty())
    if (const auto read = read_invitation(options, *setup, seed); !read) return read.error();
  setup->identity = make_identity(fast_crypto(), seed, random_key(),
                                  draw_incarnation({}, LeafClock{}.wall_us(), random_number()));
  wipe(seed.data(), seed.size());
  for (const auto step : {read_seeds, set_limits, describe})
    if (const auto done = step(options, *setup); !done) return done.error();

  setup->link.crypto = setup->self.crypto;
  setup->link.identity = &setup->identity;
  setup->link.network = setup->self.network;
  setup->link.features = feature_interleaving | feature_acknowledgements;
  setup->engine.access.has_seeds = true;
  setup->engine.log = [](std::string_view line) { js::log(line.data(), line.size()); };
  return setup;
}

}  // namespace boato::wasm
