// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/causes.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"

namespace boato::wire {

Bytes encode_causes(std::span<const Cause> causes, std::span<std::byte> room) {
  BOATO_CHECK(causes.size() <= causes_max);
  ByteWriter out{room};
  for (const Cause& cause : causes) {
    out.be(cause.stream.raw());
    out.varint(cause.seq.raw());
  }
  BOATO_CHECK(out.ok());
  return out.written();
}

bool CausesReader::next(Cause& cause) {
  if (!ok_ || in_.empty()) return false;
  ok_ = false;
  ByteReader in{in_};
  cause.stream = StreamTag{in.be<std::uint64_t>()};
  cause.seq = Seq{in.varint()};
  if (!in.ok() || cause.seq == Seq{} || ++read_ > causes_max) return false;
  if (read_ > 1 && cause.stream <= last_.stream) return false;
  last_ = cause;
  in_ = in.rest();
  return ok_ = true;
}

bool well_formed_causes(Bytes bytes) {
  CausesReader reader{bytes};
  Cause cause;
  while (reader.next(cause)) {
  }
  return reader.ok();
}

Bytes causes_of(Bytes batch) {
  EventCursor cursor{events_of(batch)};
  EventView first;
  EventExt ext;
  if (!cursor.next(first) || !decode_ext(first.ext, ext)) return {};
  return ext.causes;
}

std::optional<Cause> predecessor_of(Bytes batch) {
  Cause cause;
  if (first_of(batch) != Seq{1} || !CausesReader{causes_of(batch)}.next(cause)) return std::nullopt;
  return cause;
}

}  // namespace boato::wire
