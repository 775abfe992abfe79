// SPDX-License-Identifier: Apache-2.0
#include "node/host/own_description.hpp"

#include <boato/version.hpp>

#include "node/host/base/clock.hpp"
#include "node/host/config/key_print.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

namespace {

NodeRole role_of(const HostParts& parts) {
  if (parts.options.role == Role::guest || parts.settings.leaf) return NodeRole::program;
  if (parts.settings.storage) return *parts.settings.storage ? NodeRole::storage : NodeRole::relay;
  return parts.store_folder.empty() ? NodeRole::program : NodeRole::storage;
}

}  // namespace

Result<void> encode_own(const std::vector<Attribute>& attributes, std::vector<std::byte>& out) {
  constexpr std::size_t bytes_max = 256;
  out.resize(wire::attribute_bytes_max);
  const auto size = wire::encode_attributes(attributes, out);
  if (!size && size.error() == Errc::bad_name)
    return Error{Errc::bad_name, "peer attribute names must be non-empty, unique and valid UTF-8"};
  if (!size || *size > bytes_max)
    return Error{Errc::too_large, "the peer's attributes are too large: the limit is 256 bytes in total"};
  out.resize(*size);
  return {};
}

OwnDescription::OwnDescription(Time now, const HostParts& parts) : attributes_{parts.attributes} {
  const Crypto& crypto = fast_crypto();
  const Identity& identity = parts.secrets->identity;
  self_.network = network_id(crypto, parts.options.network);
  self_.id = identity.id;
  self_.incarnation = identity.incarnation;
  self_.name = parts.common->name;
  self_.attributes = attributes_;
  self_.crypto = &crypto;
  self_.secret = &identity.secret;
  self_.role = role_of(parts);
  self_.has_folder = !parts.catalog_path.empty();
  self_.release = version;
  print_keys(parts.secrets->link);
  follow_wall_clock(now);
  if (parts.options.role == Role::guest) self_.flags |= wire::flag_guest;
  if (parts.settings.leaf) self_.flags |= wire::leaf_flags;
  if (parts.options.listen.empty()) self_.flags |= wire::flag_no_inbound;
  if (parts.settings.core.relay.enabled && parts.options.role != Role::guest) self_.flags |= wire::flag_relay;
}

// Smaller differences come from reading the two clocks one after the other.
void OwnDescription::follow_wall_clock(Time now) {
  constexpr std::uint64_t step_least_us = 100'000;
  const std::uint64_t started_us = wall_now_us() - static_cast<std::uint64_t>(now.time_since_epoch().count());
  if (started_us - self_.started_us + step_least_us > 2 * step_least_us) self_.started_us = started_us;
}

void OwnDescription::print_keys(const LinkSetup& link) {
  key_prints_ = link.network_key ? fingerprint(*link.network_key) : "";
  if (link.previous_key) key_prints_ += ',' + fingerprint(*link.previous_key);
  self_.key_prints = key_prints_;
}

void OwnDescription::set_addresses(const wire::AddressList& addresses) {
  self_.addresses = addresses;
  addresses_.assign(addresses.begin(), addresses.end());
}

Result<void> OwnDescription::set_attribute(const Attribute& attribute) {
  std::vector<Attribute> said;
  static_cast<void>(wire::decode_attributes(attributes_, said));
  std::erase_if(said, [&](const Attribute& a) { return a.name == attribute.name; });
  if (!std::holds_alternative<std::monostate>(attribute.value)) said.push_back(attribute);
  std::vector<std::byte> encoded;
  if (auto fits = encode_own(said, encoded); !fits) return fits;
  attributes_ = std::move(encoded);
  self_.attributes = attributes_;
  return {};
}

}  // namespace boato
