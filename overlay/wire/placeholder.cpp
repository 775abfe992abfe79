// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/placeholder.hpp"

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace boato::wire {
namespace {

PeerId placeholder_key(std::uint64_t grant_version, bool is_covered) {
  PeerId key{};
  put_be(std::as_writable_bytes(std::span{key.raw}).data(), grant_version);
  key.raw.back() = is_covered ? 1 : 0;
  return key;
}

std::optional<PeerId> only_target(const EventView& event) {
  Target target;
  if (!parse_target(target_of(event), target) || target.count() != 1) return std::nullopt;
  return target.key(0);
}

}  // namespace

EventRef make_placeholder(const BatchView& batch, std::uint64_t grant_version,
                          const std::function<bool(const EventView&)>& is_covered, SlabPool& slabs) {
  std::vector<std::byte> bytes(batch_header_bytes);
  BatchView header = batch;
  header.kind = BatchKind::flat;
  header.signature = {};
  ByteWriter out{bytes};
  write_header(header, out);

  std::array<std::byte, target_bytes_max> target{};
  std::vector<std::byte> room(ext_bytes_max);
  EventCursor events{batch.events};
  for (EventView event; events.next(event);) {
    EventExt real, ext;
    if (decode_ext(event.ext, real)) ext.causes = real.causes;
    ext.target = encode_target(std::array{placeholder_key(grant_version, is_covered(event))}, target);
    auto size = encode_ext(ext, room);
    if (!size) size = encode_ext({{}, {}, {}, ext.target}, room);  // the causes had filled the extras
    const std::size_t at = bytes.size();
    bytes.resize(at + event_header_bytes + *size);
    ByteWriter stand_in{std::span{bytes}.subspan(at)};
    stand_in.be(event.time_us);
    stand_in.be(std::uint64_t{0});
    stand_in.be(std::uint32_t{event_for_some});
    stand_in.be(static_cast<std::uint32_t>(*size));
    stand_in.be(std::uint64_t{0});  // the sizes of the attributes and the payload
    stand_in.bytes(Bytes{room}.first(*size));
  }
  return slabs.copy(bytes);
}

std::optional<std::uint64_t> placeholder_version(const BatchView& batch) {
  if (batch.signature != Signature{} || batch.kind != BatchKind::flat) return std::nullopt;
  std::optional<std::uint64_t> version;
  EventCursor events{batch.events};
  for (EventView event; events.next(event);) {
    const auto key = only_target(event);
    if (!key || event.flags != event_for_some || !event.attributes.empty() || !event.payload.empty())
      return std::nullopt;
    if (!version) version = get_be<std::uint64_t>(view(*key).data());
    if (*key != placeholder_key(*version, false) && *key != placeholder_key(*version, true))
      return std::nullopt;
  }
  return version;
}

bool hides_covered_event(const EventView& event) {
  const auto key = only_target(event);
  return key && key->raw.back() == 1;
}

}  // namespace boato::wire
