// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/codec.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/util/printable.hpp"

#include <array>

namespace boato::gateway::amqp {
namespace {

void skip_short_string(FieldReader& reader) { reader.bytes(reader.be<std::uint8_t>()); }

// Reads a table, or an array, with everything in it.
// NOLINTNEXTLINE(misc-no-recursion): the depth is bounded
void check_container(FieldReader& outer, bool has_names, int depth) {
  FieldReader reader{outer.field()};
  if (depth > table_depth_max) return outer.fail();
  while (!reader.rest().empty()) {
    if (has_names) skip_short_string(reader);
    switch (reader.be<char>()) {
      case 'V': break;
      case 't':
      case 'b':
      case 'B': reader.bytes(1); break;
      case 's':
      case 'u': reader.bytes(2); break;
      case 'I':
      case 'i':
      case 'f': reader.bytes(4); break;
      case 'D': reader.bytes(5); break;
      case 'l':
      case 'L':
      case 'd':
      case 'T': reader.bytes(8); break;
      case 'S':
      case 'x': reader.field(); break;
      case 'A': check_container(reader, false, depth + 1); break;
      case 'F': check_container(reader, true, depth + 1); break;
      default: reader.fail();
    }
  }
  if (!reader.ok()) outer.fail();
}

// The fields of a method up to its table: 'o' is an octet, 's' a short string, and 'F' the table.
std::string_view layout_of(amqp_method_number_t id) {
  switch (id) {
    case AMQP_CONNECTION_START_METHOD: return "ooF";
    case AMQP_CONNECTION_START_OK_METHOD: return "F";
    case AMQP_QUEUE_DECLARE_METHOD: return "oosoF";
    case AMQP_EXCHANGE_DECLARE_METHOD:
    case AMQP_BASIC_CONSUME_METHOD: return "oossoF";
    case AMQP_EXCHANGE_BIND_METHOD:
    case AMQP_EXCHANGE_UNBIND_METHOD:
    case AMQP_QUEUE_BIND_METHOD: return "oosssoF";
    case AMQP_QUEUE_UNBIND_METHOD: return "oosssF";
    default: return {};
  }
}

bool has_safe_table(FieldReader reader, std::string_view layout) {
  for (const char field : layout) {
    if (field == 'o') reader.bytes(1);
    if (field == 's') skip_short_string(reader);
    if (field == 'F') check_container(reader, true, 1);
  }
  return reader.ok();
}

// `encode` returns the size, or a negative number if the buffer is too small.
template <class Encode>
std::string encode_growing(const Encode& encode) {
  std::string out;
  for (std::size_t size = 256; size <= std::size_t{1} << 30; size *= 4) {
    out.resize(size);
    if (const int used = encode(raw(out)); used >= 0) return out.substr(0, static_cast<std::size_t>(used));
  }
  return {};
}

void begin_frame(std::string& out, std::uint8_t type, std::uint16_t channel, std::size_t size) {
  put_number(out, type);
  put_number(out, channel);
  put_number(out, static_cast<std::uint32_t>(size));
}

amqp_field_value_t field_of_kind(char kind) {
  amqp_field_value_t field{};
  field.kind = static_cast<std::uint8_t>(kind);
  return field;
}

}  // namespace

Outcome<std::optional<Frame>> read_frame(std::string_view input, std::size_t frame_max) {
  FieldReader reader{input};
  Frame frame;
  frame.type = reader.be<std::uint8_t>();
  frame.channel = reader.be<std::uint16_t>();
  const std::size_t size = reader.be<std::uint32_t>();
  if (!reader.ok()) return std::optional<Frame>{};
  if ((frame.type < AMQP_FRAME_METHOD || frame.type > AMQP_FRAME_BODY) && frame.type != AMQP_FRAME_HEARTBEAT)
    return Refusal{AMQP_FRAME_ERROR, "unknown frame type " + std::to_string(frame.type)};
  if (size + frame_overhead > frame_max)
    return Refusal{AMQP_FRAME_ERROR, "a frame has " + std::to_string(size + frame_overhead) +
                                         " bytes, at most " + std::to_string(frame_max) + " are allowed"};
  frame.payload = reader.bytes(size);
  const auto end = reader.be<std::uint8_t>();
  if (!reader.ok()) return std::optional<Frame>{};
  if (end != AMQP_FRAME_END) return Refusal{AMQP_FRAME_ERROR, "a frame lacks its end marker"};
  return std::optional{frame};
}

Outcome<Method> decode_method(Pool& pool, std::string_view payload) {
  FieldReader reader{payload};
  const auto id = reader.be<amqp_method_number_t>();
  if (!has_safe_table(reader, layout_of(id)))
    return Refusal{AMQP_SYNTAX_ERROR, "a method is malformed, or has a table with more than 8 levels"};
  if (id == update_secret_method) return Method{id};
  if (amqp_method_name(id) == nullptr)
    return Refusal{AMQP_NOT_IMPLEMENTED,
                   "unknown method " + std::to_string(id >> 16) + '.' + std::to_string(id & 0xffff)};
  void* fields = nullptr;
  if (amqp_decode_method(id, pool.get(), raw(reader.rest()), &fields) != AMQP_STATUS_OK)
    return Refusal{AMQP_SYNTAX_ERROR, "a method is malformed"};
  return Method{id, fields};
}

std::optional<amqp_table_t> decode_table(Pool& pool, std::string_view encoded) {
  amqp_table_t table{};
  std::size_t offset = 0;
  if (!has_safe_table(FieldReader{encoded}, "F") ||
      amqp_decode_table(raw(encoded), pool.get(), &table, &offset) != AMQP_STATUS_OK)
    return std::nullopt;
  return table;
}

Outcome<ContentHeader> decode_header(Pool& pool, std::string_view payload) {
  FieldReader reader{payload};
  const auto class_id = reader.be<std::uint16_t>();
  reader.bytes(2);
  const auto body_size = reader.be<std::uint64_t>();
  const auto properties = decode_properties(pool, reader.rest());
  if (class_id != AMQP_BASIC_CLASS || !properties)
    return Refusal{AMQP_SYNTAX_ERROR,
                   "a content header is malformed, or has a table with more than 8 levels"};
  return ContentHeader{body_size, reader.rest(), *properties};
}

std::optional<amqp_basic_properties_t> decode_properties(Pool& pool, std::string_view encoded) {
  constexpr unsigned unused_flags = 3;
  FieldReader reader{encoded};
  const auto flags = reader.be<std::uint16_t>();
  const auto has = [flags](int flag) { return (flags & flag) != 0; };
  if (has(AMQP_BASIC_CONTENT_TYPE_FLAG)) skip_short_string(reader);
  if (has(AMQP_BASIC_CONTENT_ENCODING_FLAG)) skip_short_string(reader);
  if (has(AMQP_BASIC_HEADERS_FLAG)) check_container(reader, true, 1);
  void* decoded = nullptr;
  if (!reader.ok() || (flags & unused_flags) != 0 ||
      amqp_decode_properties(AMQP_BASIC_CLASS, pool.get(), raw(encoded), &decoded) != AMQP_STATUS_OK)
    return std::nullopt;
  // A new page of a pool is zeroed, and a Pool is never recycled.
  return *static_cast<amqp_basic_properties_t*>(decoded);
}

std::string encode_properties(amqp_basic_properties_t properties) {
  return encode_growing(
      [&](amqp_bytes_t buffer) { return amqp_encode_properties(AMQP_BASIC_CLASS, &properties, buffer); });
}

void append_frame(std::string& out, const Frame& frame) {
  begin_frame(out, frame.type, frame.channel, frame.payload.size());
  out.append(frame.payload).push_back(static_cast<char>(AMQP_FRAME_END));
}

void append_method(std::string& out, std::uint16_t channel, amqp_method_number_t id, void* fields) {
  std::array<char, 2048> buffer;
  const auto size =
      static_cast<std::size_t>(std::max(0, amqp_encode_method(id, fields, {buffer.size(), buffer.data()})));
  begin_frame(out, AMQP_FRAME_METHOD, channel, sizeof id + size);
  put_number(out, id);
  out.append(buffer.data(), size).push_back(static_cast<char>(AMQP_FRAME_END));
}

void append_content(std::string& out, std::uint16_t channel, std::string_view properties,
                    std::string_view body, std::size_t frame_max) {
  begin_frame(out, AMQP_FRAME_HEADER, channel, 12 + properties.size());
  put_number(out, std::uint32_t{AMQP_BASIC_CLASS} << 16);
  put_number(out, std::uint64_t{body.size()});
  out.append(properties).push_back(static_cast<char>(AMQP_FRAME_END));
  const std::size_t step = frame_max - frame_overhead;
  for (std::size_t at = 0; at < body.size(); at += step)
    append_frame(out, {AMQP_FRAME_BODY, channel, body.substr(at, step)});
}

std::string reply_text(const Refusal& refusal) {
  constexpr std::string_view prefix = "AMQP_";
  std::string text =
      std::string{amqp_constant_name(refusal.code)}.substr(prefix.size()) + " - " + printable(refusal.text);
  text.resize(std::min(text.size(), short_string_max));
  while (!is_text(text)) text.pop_back();
  return text;
}

std::span<const amqp_table_entry_t> entries_of(const amqp_table_t& table) {
  return {table.entries, static_cast<std::size_t>(table.num_entries)};
}

const amqp_field_value_t* find_field(const amqp_table_t& table, std::string_view name) {
  for (const amqp_table_entry_t& entry : entries_of(table))
    if (view(entry.key) == name) return &entry.value;
  return nullptr;
}

std::optional<std::int64_t> integer_of(const amqp_field_value_t& value) {
  switch (value.kind) {
    case 'b': return value.value.i8;
    case 'B': return value.value.u8;
    case 's': return value.value.i16;
    case 'u': return value.value.u16;
    case 'I': return value.value.i32;
    case 'i': return value.value.u32;
    case 'l':
    case 'L':
    case 'T': return value.value.i64;
    default: return std::nullopt;
  }
}

std::optional<std::string_view> string_of(const amqp_field_value_t& value) {
  if (value.kind != 'S' && value.kind != 'x') return std::nullopt;
  return view(value.value.bytes);
}

std::string comparable(const amqp_field_value_t& value) {
  if (const auto number = integer_of(value)) return 'i' + std::to_string(*number);
  if (const auto text = string_of(value)) return std::string{"s"}.append(*text);
  constexpr std::size_t size_and_empty_name = 5;
  amqp_table_entry_t entry{raw(""), value};
  amqp_table_t table{1, &entry};
  return encode_growing([&](amqp_bytes_t buffer) {
           std::size_t size = 0;
           return amqp_encode_table(buffer, &table, &size) == AMQP_STATUS_OK ? static_cast<int>(size) : -1;
         })
      .substr(size_and_empty_name);
}

amqp_table_t table_of(std::span<amqp_table_entry_t> entries) {
  return {static_cast<int>(entries.size()), entries.data()};
}

amqp_field_value_t string_field(std::string_view text) {
  amqp_field_value_t field = field_of_kind('S');
  field.value.bytes = raw(text);
  return field;
}

amqp_field_value_t flag_field(bool flag) {
  amqp_field_value_t field = field_of_kind('t');
  field.value.boolean = flag ? 1 : 0;
  return field;
}

amqp_field_value_t integer_field(std::int64_t number, char kind) {
  amqp_field_value_t field = field_of_kind(kind);
  switch (kind) {
    case 'b':
    case 'B': field.value.u8 = static_cast<std::uint8_t>(number); break;
    case 's':
    case 'u': field.value.u16 = static_cast<std::uint16_t>(number); break;
    case 'I':
    case 'i': field.value.u32 = static_cast<std::uint32_t>(number); break;
    default: field.value.i64 = number;
  }
  if (integer_of(field) == number) return field;
  field = field_of_kind('l');
  field.value.i64 = number;
  return field;
}

amqp_field_value_t table_field(std::span<amqp_table_entry_t> entries) {
  amqp_field_value_t field = field_of_kind('F');
  field.value.table = table_of(entries);
  return field;
}

amqp_field_value_t array_field(std::span<amqp_field_value_t> values) {
  amqp_field_value_t field = field_of_kind('A');
  field.value.array = {static_cast<int>(values.size()), values.data()};
  return field;
}

}  // namespace boato::gateway::amqp
