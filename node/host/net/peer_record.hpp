// SPDX-License-Identifier: Apache-2.0
// The signed record that this peer presents in a handshake.
#pragma once

#include "overlay/base/address_kinds.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <array>
#include <vector>

namespace boato {

class OwnPeerRecord {
 public:
  void sign(const Self& self) {
    ++version_;
    for_this_host_ = statement(self, self.addresses);
    for_other_hosts_ = statement(self, without_loopback(self.addresses));
  }
  [[nodiscard]] Bytes get(bool other_host) const { return other_host ? for_other_hosts_ : for_this_host_; }

 private:
  [[nodiscard]] std::vector<std::byte> statement(const Self& self, const wire::AddressList& addresses) const {
    std::array<std::byte, 1024> body{};
    const auto size =
        wire::encode_record(wire::PeerRecord{addresses, self.flags, self.name, self.attributes}, body);
    BOATO_CHECK(size.has_value());
    std::array<std::byte, wire::statement_bytes_max> room{};
    const Bytes whole = wire::sign_statement(
        *self.crypto, self.network, self.id, *self.secret,
        {wire::StatementType::peer_record, self.incarnation, version_, Bytes{body}.first(*size)}, room);
    return {whole.begin(), whole.end()};
  }

  std::uint64_t version_ = 0;
  std::vector<std::byte> for_this_host_, for_other_hosts_;
};

}  // namespace boato
