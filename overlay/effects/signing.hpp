// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <array>
#include <vector>

namespace boato {

// Signs a statement as this peer. The body must fit.
template <class Body>
[[nodiscard]] std::vector<std::byte> sign_body(const Self& self, wire::StatementType type,
                                               Incarnation incarnation, std::uint64_t version,
                                               const Body& body) {
  std::array<std::byte, wire::statement_body_bytes_max> encoded{};
  const auto size = wire::encode_record(body, encoded);
  BOATO_CHECK(size.has_value());
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes statement =
      wire::sign_statement(*self.crypto, self.network, self.id, *self.secret,
                           {type, incarnation, version, Bytes{encoded}.first(*size)}, room);
  return {statement.begin(), statement.end()};
}

}  // namespace boato
