// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/unsigned_event.hpp"

#include "overlay/wire/attributes.hpp"

namespace boato {

std::vector<std::byte> encode_unsigned_event(const EventId& id, const wire::EventView& event) {
  std::vector<std::byte> batch(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event));
  wire::BatchView header;
  header.kind = wire::BatchKind::flat;
  header.count = 1;
  header.publisher = id.publisher;
  header.incarnation = Incarnation{id.incarnation};
  header.first = Seq{id.seq};
  ByteWriter out{batch};
  wire::write_header(header, out);
  out.be(event.time_us);
  out.be(std::uint64_t{0});
  out.be(std::uint32_t{0});
  for (const Bytes part : {event.ext, event.attributes, event.payload})
    out.be(static_cast<std::uint32_t>(part.size()));
  for (const Bytes part : {event.ext, event.attributes, event.payload}) out.bytes(part);
  BOATO_CHECK(out.ok() && out.left() == 0);
  return batch;
}

Result<void, Errc> check_unsigned_event(Bytes batch, const PeerId& sender, std::size_t payload_max) {
  const auto parsed = wire::parse_batch(batch, payload_max);
  if (!parsed) return parsed.error();
  wire::EventView event;
  wire::EventExt ext;
  const bool valid = parsed->count == 1 && parsed->publisher == sender &&
                     wire::EventCursor{parsed->events}.next(event) && event.flags == 0 &&
                     wire::decode_ext(event.ext, ext) && wire::attributes_valid(event.attributes);
  if (!valid) return Errc::bad_name;
  return {};
}

}  // namespace boato
