// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/outbox/outbox_record.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"

#include <vector>

namespace boato {

namespace {

constexpr std::string_view first_outbox_format = "boato-outbox-1", outbox_format = "boato-outbox-2";
constexpr std::uint64_t nothing_dropped = UINT64_MAX;
constexpr std::size_t outbox_stream_bytes = 6 * sizeof(std::uint64_t);

template <class Id>
void read_id(ByteReader& in, Id& id) {
  for (auto& part : id.raw) part = in.be<std::uint8_t>();
}

}  // namespace

bool is_outbox_record(std::string_view stored) {
  return stored.starts_with(first_outbox_format) || stored.starts_with(outbox_format);
}

std::string encode_outbox_record(const OutboxRecord& record) {
  std::vector<std::byte> buffer(outbox_format.size() + 3 * sizeof(TopicId) + 2 + record.name.size() +
                                outbox_stream_bytes * record.streams.size());
  ByteWriter out{buffer};
  out.bytes(bytes(outbox_format));
  out.bytes(view(record.topic));
  out.be(static_cast<std::uint16_t>(record.name.size()));
  out.bytes(bytes(record.name));
  out.bytes(view(record.destination));
  out.bytes(view(record.home));
  for (const auto& [incarnation, stream] : record.streams) {
    const StreamMove move = stream.move.value_or(StreamMove{});
    for (const std::uint64_t field :
         {incarnation.raw(), stream.acknowledged.value_or(Seq{nothing_dropped}).raw(), move.incarnation.raw(),
          move.base.raw(), move.follows.stream.raw(), move.follows.seq.raw()})
      out.be(field);
  }
  return std::string{text(out.written())};
}

OutboxRecord decode_outbox_record(std::string_view stored) {
  const bool has_moves = stored.starts_with(outbox_format);
  ByteReader in{bytes(stored).subspan(outbox_format.size())};
  const auto number = [&] { return in.be<std::uint64_t>(); };
  OutboxRecord record;
  read_id(in, record.topic);
  record.name = text(in.bytes(in.be<std::uint16_t>()));
  record.destination = record.topic;
  if (has_moves) {
    read_id(in, record.destination);
    read_id(in, record.home);
  }
  while (in.ok() && in.left() > 0) {
    OutboxRecord::Stream& stream = record.streams[Incarnation{number()}];
    if (const std::uint64_t acknowledged = number(); acknowledged != nothing_dropped)
      stream.acknowledged = Seq{acknowledged};
    if (!has_moves) continue;
    const StreamMove move{Incarnation{number()}, Seq{number()}, {StreamTag{number()}, Seq{number()}}};
    if (move.incarnation != Incarnation{}) stream.move = move;
  }
  return record;
}

}  // namespace boato
