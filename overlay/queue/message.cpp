// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/message.hpp"

#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato::queue {
namespace {

bool is_one_event(Bytes event) {
  if (event.size() < wire::event_header_bytes) return false;
  std::uint64_t size = wire::event_header_bytes;
  for (std::size_t length_at = 20; length_at < wire::event_header_bytes; length_at += 4)
    size += get_be<std::uint32_t>(event.data() + length_at);
  return size == event.size();
}

}  // namespace

wire::EventView Message::view() const {
  wire::EventView out;
  const bool whole = wire::EventCursor{event}.next(out);
  BOATO_CHECK(whole);
  return out;
}

void Message::write(Writer& out) const {
  out.blob(event);
  out.numbers(id.seq != 0);
  if (id.seq == 0) return;
  out.id(id);
  out.text(topic);
  out.number(number);
}

Message Message::read(Reader& in) {
  Message message{in.blob()};
  in.require(is_one_event(message.event));
  if (!in.flag()) return message;
  message.id = in.id();
  message.topic = in.text();
  message.number = in.number();
  return message;
}

Buffer encode_event(const wire::EventView& event) {
  std::array<std::byte, wire::content_type_bytes_max + wire::key_bytes_max + 16> room{};
  wire::EventExt all;
  Bytes ext;
  if (wire::decode_ext(event.ext, all))
    if (const auto size = wire::encode_ext({all.content_type, all.key}, room)) ext = Bytes{room}.first(*size);

  Buffer buffer(wire::event_header_bytes + ext.size() + event.attributes.size() + event.payload.size());
  ByteWriter out{buffer};
  out.be(event.time_us);
  out.be(std::uint64_t{0});  // expiry
  out.be(std::uint32_t{0});  // flags
  const std::array<Bytes, 3> parts{ext, event.attributes, event.payload};
  for (const Bytes part : parts) out.be(static_cast<std::uint32_t>(part.size()));
  for (const Bytes part : parts) out.bytes(part);
  return buffer;
}

Buffer as_dead_letter(const Message& message, std::uint64_t tries, std::string_view cause) {
  wire::EventView event = message.view();
  std::vector<Attribute> attributes;
  std::array<std::byte, wire::attribute_bytes_max> room{};
  if (wire::decode_attributes(event.attributes, attributes)) {
    std::erase_if(attributes, [](const Attribute& a) { return a.name == "$tries" || a.name == "$cause"; });
    attributes.push_back({"$tries", static_cast<std::int64_t>(tries)});
    attributes.push_back({"$cause", cause});
    if (const auto size = wire::encode_attributes(attributes, room))
      event.attributes = Bytes{room}.first(*size);
  }
  return encode_event(event);
}

}  // namespace boato::queue
