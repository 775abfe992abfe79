// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/control_frames.hpp"

#include "node/engine/delivery/shared_batch.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"
#include "overlay/wire/cursor.hpp"
#include "overlay/wire/packer.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::uint64_t frame_id_max = std::uint64_t{1} << 62;
constexpr std::size_t publish_fields = 3, run_fields = 7, events_fields = 2, event_fields = 10;

// Reads the fields of one array.
class FrameFields {
 public:
  FrameFields(Bytes input, std::size_t fields) : in_{input} {
    std::uint32_t count = 0;
    in_.require(in_.array(count) && count == fields);
  }
  std::uint64_t number() {
    std::uint64_t value = 0;
    in_.uint(value);
    return value;
  }
  std::int64_t id() {
    const std::uint64_t value = number();
    in_.require(value > 0 && value <= frame_id_max);
    return static_cast<std::int64_t>(value);
  }
  std::string_view bin() {
    Bytes value;
    in_.bin(value);
    return text(value);
  }
  EventId event_id() {
    EventId id;
    const std::string_view publisher = bin();
    if (in_.require(publisher.size() == id.publisher.raw.size()))
      std::ranges::copy(publisher, id.publisher.raw.begin());
    id.incarnation = number();
    id.seq = number();
    return id;
  }
  bool is(FrameKind kind) { return number() == static_cast<std::uint64_t>(kind); }
  [[nodiscard]] bool ok() const { return in_.ok(); }
  [[nodiscard]] Bytes rest() const { return in_.rest(); }

 private:
  wire::Cursor in_;
};

Bytes body_of(std::string_view frame) { return bytes(frame.substr(frame_head_bytes)); }

void pack_event_id(wire::Packer& packer, const EventId& id) {
  packer.bin(std::as_bytes(std::span{id.publisher.raw}));
  packer.uint(id.incarnation);
  packer.uint(id.seq);
}

void pack_head(wire::Packer& packer, std::size_t fields, FrameKind kind, std::int64_t id) {
  packer.array(fields);
  packer.uint(static_cast<std::uint64_t>(kind));
  packer.uint(static_cast<std::uint64_t>(id));
}

// The attributes travel as their publisher encoded them.
std::array<Bytes, 4> framed_parts(const Event& event) {
  const Bytes attributes = event.attributes().empty()
                               ? Bytes{}
                               : EventAccess::batch(event)->view(EventAccess::index(event)).attributes;
  return {bytes(event.key()), bytes(event.content_type()), attributes, event.payload()};
}

}  // namespace

std::size_t frame_size(std::string_view input) {
  if (input.size() < frame_head_bytes) return 0;
  return frame_head_bytes + get_be<std::uint32_t>(bytes(input).data() + 1);
}

FrameKind frame_kind(std::string_view frame) {
  wire::Cursor in{body_of(frame)};
  std::uint32_t fields = 0;
  std::uint64_t kind = 0;
  const bool known =
      in.array(fields) && in.uint(kind) && kind <= static_cast<std::uint64_t>(FrameKind::tables);
  return known ? static_cast<FrameKind>(kind) : FrameKind::none;
}

template <class Write>
void FrameWriter::pack(std::size_t bytes_max, const Write& write) {
  const std::size_t before = out_.size();
  out_.resize(before + bytes_max);
  wire::Packer packer{std::as_writable_bytes(std::span{out_}).subspan(before)};
  write(packer);
  BOATO_CHECK(!packer.overflow());
  out_.resize(before + packer.used());
}

void FrameWriter::begin() {
  end();
  begin_ = out_.size();
  out_.append(frame_head_bytes, frame_marker);
}

void FrameWriter::end() {
  if (!begin_) return;
  put_be(reinterpret_cast<std::byte*>(&out_[*begin_ + 1]),
         static_cast<std::uint32_t>(size() - frame_head_bytes));
  begin_.reset();
}

void FrameWriter::begin_publish(std::int64_t id, std::string_view request) {
  begin();
  pack(16 + request.size(), [&](wire::Packer& packer) {
    pack_head(packer, publish_fields, FrameKind::publish, id);
    packer.bin(bytes(request));
  });
}

void FrameWriter::add_payload(std::string_view payload) {
  pack(5 + payload.size(), [&](wire::Packer& packer) { packer.bin(bytes(payload)); });
}

void FrameWriter::begin_events(std::int64_t subscription) {
  begin();
  pack(16, [&](wire::Packer& packer) { pack_head(packer, events_fields, FrameKind::events, subscription); });
}

void FrameWriter::add_event(const Event& event) {
  const std::array<Bytes, 4> parts = framed_parts(event);
  std::size_t size = 100 + event.topic().size();
  for (const Bytes part : parts) size += part.size();
  pack(size, [&](wire::Packer& packer) {
    packer.array(event_fields);
    packer.bin(bytes(event.topic()));
    pack_event_id(packer, event.id());
    packer.uint(event.number());
    packer.uint(static_cast<std::uint64_t>(event.time().time_since_epoch().count()));
    for (const Bytes part : parts) packer.bin(part);
  });
}

void FrameWriter::write_tables(std::int64_t subscription, std::span<const Item> events) {
  begin();
  pack(16, [&](wire::Packer& packer) { pack_head(packer, events_fields, FrameKind::tables, subscription); });
  while (!events.empty()) {
    const std::string_view topic = std::get<Event>(events.front()).topic();
    const EventId first = std::get<Event>(events.front()).id();
    const auto other = std::ranges::find_if(events, [&](const Item& item) {
      const EventId id = std::get<Event>(item).id();
      return id.incarnation != first.incarnation || id.publisher != first.publisher ||
             std::get<Event>(item).topic() != topic;
    });
    add_table({events.begin(), other});
    events = {other, events.end()};
  }
  end();
}

void FrameWriter::add_table(std::span<const Item> events) {
  constexpr std::size_t row_bytes = 40, table_fields = 5;
  std::vector<std::byte> rows(row_bytes * events.size());
  std::string data;
  std::byte* at = rows.data();
  const auto put = [&](auto number) { put_be(std::exchange(at, at + sizeof number), number); };
  for (const Item& item : events) {
    const auto& event = std::get<Event>(item);
    put(event.id().seq);
    put(event.number());
    put(static_cast<std::uint64_t>(event.time().time_since_epoch().count()));
    for (const Bytes part : framed_parts(event))
      put(static_cast<std::uint32_t>(data.append(text(part)).size()));
  }
  const auto& first = std::get<Event>(events.front());
  const EventId id = first.id();
  pack(100 + first.topic().size() + rows.size() + data.size(), [&](wire::Packer& packer) {
    packer.array(table_fields);
    packer.bin(bytes(first.topic()));
    packer.bin(std::as_bytes(std::span{id.publisher.raw}));
    packer.uint(id.incarnation);
    packer.bin(rows);
    packer.bin(bytes(data));
  });
}

void FrameWriter::write_run(FrameKind kind, const AnswerRun& run) {
  begin();
  pack(96, [&](wire::Packer& packer) {
    pack_head(packer, run_fields + (run.number ? 1 : 0), kind, run.id);
    packer.uint(run.count);
    pack_event_id(packer, run.first);
    packer.uint(static_cast<std::uint64_t>(run.level));
    if (run.number) packer.uint(*run.number);
  });
  end();
}

std::optional<PublishFrame> read_publish_frame(std::string_view frame) {
  FrameFields in{body_of(frame), publish_fields};
  if (!in.is(FrameKind::publish)) return std::nullopt;
  PublishFrame result{in.id(), in.bin()};
  while (in.ok() && !in.rest().empty()) result.payloads.push_back(in.bin());
  return in.ok() && !result.payloads.empty() ? std::optional{std::move(result)} : std::nullopt;
}

std::optional<AnswerRun> read_run_frame(std::string_view frame) {
  FrameFields in{body_of(frame), run_fields};
  const std::uint64_t kind = in.number();
  if (kind != static_cast<std::uint64_t>(FrameKind::accepted) &&
      kind != static_cast<std::uint64_t>(FrameKind::receipts))
    return std::nullopt;
  const AnswerRun run{in.id(), in.number(), in.event_id(), static_cast<ReceiptLevel>(in.number())};
  return in.ok() ? std::optional{run} : std::nullopt;
}

std::optional<EventsFrame> read_events_frame(std::string_view frame) {
  FrameFields in{body_of(frame), events_fields};
  if (!in.is(FrameKind::events)) return std::nullopt;
  EventsFrame result{in.id()};
  while (in.ok() && !in.rest().empty()) {
    in = FrameFields{in.rest(), event_fields};
    result.events.push_back(
        {in.bin(), in.event_id(), in.number(), in.number(), in.bin(), in.bin(), in.bin(), in.bin()});
  }
  return in.ok() ? std::optional{std::move(result)} : std::nullopt;
}

}  // namespace boato
