// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_invitation.hpp"

#include "overlay/link/identity.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/device_messages.hpp"

#include <array>

namespace boato {

std::string sign_device_invitation(const Key32& authority_key, const NetworkId& network,
                                   const DeviceInvitation& invitation) {
  std::array<std::byte, 256> body{};
  const auto size = wire::encode_record(
      wire::InvitedDevice{invitation.device, invitation.name, invitation.key, invitation.expires_us}, body);
  BOATO_CHECK(size.has_value());
  const Crypto& crypto = sodium_crypto();
  const Identity authority = make_identity(crypto, authority_key, Key32{}, Incarnation{});
  std::array<std::byte, wire::statement_bytes_max> room{};
  return std::string{text(wire::sign_statement(
      crypto, network, authority.id, authority.secret,
      {wire::StatementType::invited_device, Incarnation{}, 1, Bytes{body}.first(*size)}, room))};
}

std::optional<DeviceInvitation> read_device_invitation(std::string_view statement) {
  constexpr std::size_t statement_size_max = 320;
  wire::StatementView parsed;
  wire::InvitedDevice body;
  if (statement.size() > statement_size_max || !wire::parse_statement(bytes(statement), parsed) ||
      parsed.whole.size() != statement.size() || parsed.type != wire::StatementType::invited_device ||
      !wire::decode_record(parsed.body, body))
    return std::nullopt;
  return DeviceInvitation{body.device, std::string{body.name}, body.key, body.expires_us, parsed.issuer};
}

bool device_invitation_holds(const NetworkId& network, std::string_view statement) {
  wire::StatementView parsed;
  return wire::parse_statement(bytes(statement), parsed) &&
         wire::statement_holds(fast_crypto(), network, parsed);
}

}  // namespace boato
