// SPDX-License-Identifier: Apache-2.0
#include "overlay/effects/peer_record.hpp"

#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <array>

namespace boato {

std::vector<std::byte> sign_peer_record(const Self& self, const wire::AddressList& addresses,
                                        std::uint64_t version) {
  std::array<std::byte, 1024> body{};
  const auto size =
      wire::encode_record(wire::PeerRecord{addresses, self.flags, self.name, self.attributes}, body);
  BOATO_CHECK(size.has_value());
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes whole = wire::sign_statement(
      *self.crypto, self.network, self.id, *self.secret,
      {wire::StatementType::peer_record, self.incarnation, version, Bytes{body}.first(*size)}, room);
  return {whole.begin(), whole.end()};
}

std::vector<std::byte> sign_anonymous_record(const Self& self) {
  Self anonymous = self;
  anonymous.name = {};
  anonymous.attributes = {};
  return sign_peer_record(anonymous, {}, 1);
}

}  // namespace boato
