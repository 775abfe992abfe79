// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/outbox/moved_batch.hpp"

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/origin.hpp"

#include <algorithm>
#include <vector>

namespace boato {

namespace {

// The hash chain and the causes name batches and streams of the former log.
std::vector<std::byte> moved_ext(Bytes encoded, const wire::Cause& follows) {
  wire::EventExt ext;
  std::array<std::byte, 32> cause;
  std::vector<std::byte> moved(encoded.size() + 2 * cause.size());
  if (!wire::decode_ext(encoded, ext)) return {};
  ext.causes = follows.seq > Seq{} ? wire::encode_causes(std::span{&follows, 1}, cause) : Bytes{};
  const auto size = wire::encode_ext(ext, moved);
  BOATO_CHECK(size.has_value());
  moved.resize(*size);
  return moved;
}

}  // namespace

EventRef sign_moved(const Self& self, const TopicId& destination, const StreamMove& move,
                    const EventRef& stored, SlabPool& slabs) {
  constexpr std::size_t growth_max = 256;  // of one event
  const wire::BatchView batch = wire::view_of(stored.bytes());
  const bool keeps_ids = batch.publisher == self.id && batch.incarnation == move.incarnation;
  const Seq first = std::max(batch.first, next(move.base));
  wire::BatchBuilder moved{slabs.take(stored.size() + batch.count * growth_max)};
  wire::EventCursor events{batch.events};
  Seq seq = batch.first;
  for (wire::EventView event; events.next(event); seq = next(seq)) {
    if (seq < first) continue;
    const auto ext = moved_ext(event.ext, seq == next(move.base) ? move.follows : wire::Cause{});
    const auto attributes =
        keeps_ids
            ? std::vector<std::byte>{}
            : wire::with_origin(event.attributes, {batch.publisher, batch.incarnation.raw(), seq.raw()});
    event.ext = ext;
    if (!keeps_ids) event.attributes = attributes;
    BOATO_CHECK(moved.add(event));
  }
  return moved.finish({self.crypto, self.secret, &self.network, &destination, self.id, move.incarnation,
                       Seq{first.raw() - move.base.raw()}, true});
}

}  // namespace boato
