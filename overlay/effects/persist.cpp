// SPDX-License-Identifier: Apache-2.0
#include "overlay/effects/persist.hpp"

#include "overlay/base/bytes.hpp"

#include <array>

namespace boato {

void LogMeta::set_floor(const LogFloor& floor) {
  if (floor.checkpoint == 0) return;
  std::array<std::byte, 16> room{};
  ByteWriter out{room};
  out.be(floor.generation);
  out.be(floor.checkpoint);
  snap_lsn = floor.keep_from;
  snap_chain = text(out.written());
}

LogFloor LogMeta::floor() const {
  ByteReader in{bytes(snap_chain)};
  const LogFloor floor{in.be<std::uint64_t>(), in.be<std::uint64_t>(), snap_lsn};
  return in.ok() ? floor : LogFloor{};
}

}  // namespace boato
