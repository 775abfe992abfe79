// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/compacted_part.hpp"

#include "overlay/wire/batch.hpp"
#include "overlay/wire/target.hpp"

#include <array>

namespace boato {
namespace {

constexpr std::uint8_t compacted_part_format = 1;

}  // namespace

std::vector<std::byte> CompactedPart::encode() const {
  std::size_t size = 1 + sizeof after + sizeof upto;
  for (const Survivor& survivor : survivors) size += size_of(survivor);
  std::vector<std::byte> payload(size);
  ByteWriter out{payload};
  out.be(compacted_part_format);
  out.be(after);
  out.be(upto);
  for (const Survivor& survivor : survivors) {
    out.be(survivor.number);
    out.bytes(view(survivor.id.publisher));
    out.be(survivor.id.incarnation);
    out.be(survivor.id.seq);
    out.bytes(survivor.event);
  }
  return payload;
}

std::optional<CompactedPart> CompactedPart::decode(Bytes payload) {
  ByteReader in{payload};
  if (in.be<std::uint8_t>() != compacted_part_format) return std::nullopt;
  CompactedPart part{in.be<std::uint64_t>(), in.be<std::uint64_t>()};
  for (std::uint64_t last = part.after; in.ok() && in.left() > 0; last = part.survivors.back().number) {
    Survivor& survivor = part.survivors.emplace_back();
    survivor.number = in.be<std::uint64_t>();
    in.array(survivor.id.publisher.raw);
    survivor.id.incarnation = in.be<std::uint64_t>();
    survivor.id.seq = in.be<std::uint64_t>();
    wire::EventView event;
    if (!in.ok() || survivor.number <= last || survivor.number > part.upto ||
        !wire::EventCursor{payload.last(in.left())}.next(event))
      return std::nullopt;
    survivor.event = in.bytes(wire::BatchBuilder::event_bytes(event));
  }
  return in.ok() ? std::optional{std::move(part)} : std::nullopt;
}

Bytes target_nobody() {
  static std::array<std::byte, wire::target_bytes_max> room{};
  static const Bytes target = wire::encode_target("FALSE", room);
  return target;
}

}  // namespace boato
