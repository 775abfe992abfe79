// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/target.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato::wire {
namespace {

constexpr std::byte by_key{1}, by_attributes{2};

}  // namespace

PeerId Target::key(std::size_t i) const {
  PeerId id;
  std::ranges::transform(keys.subspan(32 * i, 32), id.raw.begin(),
                         [](std::byte b) { return std::to_integer<std::uint8_t>(b); });
  return id;
}

bool parse_target(Bytes bytes, Target& target) {
  target = {};
  if (bytes.size() < 2 || bytes.size() > target_bytes_max) return false;
  const Bytes rest = bytes.subspan(1);
  if (bytes[0] == by_key) {
    target.keys = rest;
    return rest.size() % 32 == 0 && target.count() <= target_keys_max;
  }
  target.where = text(rest);
  return bytes[0] == by_attributes && is_utf8(target.where);
}

Bytes encode_target(std::span<const PeerId> keys, std::span<std::byte> room) {
  BOATO_CHECK(!keys.empty() && keys.size() <= target_keys_max);
  ByteWriter out{room};
  out.be(std::to_integer<std::uint8_t>(by_key));
  for (const PeerId& key : keys) out.bytes(view(key));
  BOATO_CHECK(out.ok());
  return out.written();
}

Bytes encode_target(std::string_view where, std::span<std::byte> room) {
  BOATO_CHECK(!where.empty() && where.size() <= target_where_bytes_max);
  ByteWriter out{room};
  out.be(std::to_integer<std::uint8_t>(by_attributes));
  out.bytes(std::as_bytes(std::span{where}));
  BOATO_CHECK(out.ok());
  return out.written();
}

Bytes target_of(const EventView& event) {
  if ((event.flags & event_for_some) == 0) return {};
  EventExt ext;
  return decode_ext(event.ext, ext) ? ext.target : Bytes{};
}

Target target_of_batch(const BatchView& batch) {
  EventCursor cursor{batch.events};
  EventView first;
  Target target;
  if (cursor.next(first)) static_cast<void>(parse_target(target_of(first), target));
  return target;
}

bool all_for_some(const BatchView& batch) {
  EventCursor cursor{batch.events};
  for (EventView event; cursor.next(event);)
    if ((event.flags & event_for_some) == 0) return false;
  return true;
}

bool begins_for_some(Bytes batch) {
  return (get_be<std::uint32_t>(events_of(batch).data() + 16) & event_for_some) != 0;
}

}  // namespace boato::wire
