// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/conversion.hpp"

#include "node/gateway/amqp/v1/address.hpp"
#include "node/gateway/amqp/v1/encoding.hpp"
#include "node/gateway/common/metadata.hpp"

#include <proton/codec.h>

#include <charconv>
#include <deque>

namespace boato::gateway::amqp::v1 {
namespace {

using Properties = amqp_basic_properties_t;

constexpr std::string_view sections_header = "x-amqp-1.0", body_header = "x-amqp-1.0-body";
// The properties of AMQP 0-9-1 must fit into a frame, and they may hold the sections twice.
constexpr std::size_t metadata_bytes_max = std::size_t{48} << 10;

std::string_view text_of(pn_bytes_t data) { return {data.start, data.size}; }
std::string_view text_of(const char* text) { return text != nullptr ? text : ""; }
pn_bytes_t bytes_of(std::string_view text) { return pn_bytes(text.size(), text.data()); }

// Null if the sections are malformed, or are no metadata.
ProtonMessage decode_metadata(std::string_view encoded) {
  ProtonMessage message{pn_message(), pn_message_free};
  const auto parts = split_sections(encoded);
  const auto is_safe = [](const Part& part) {
    return part.section < Section::data && is_shallow(part.encoded);
  };
  if (!parts || !std::ranges::all_of(*parts, is_safe) ||
      (!encoded.empty() && pn_message_decode(message.get(), encoded.data(), encoded.size()) != 0))
    message.reset();
  return message;
}

// Collects the fields of AMQP 0-9-1. It keeps views of the Proton message.
class Fields {
 public:
  void read(pn_message_t* from);
  void add_header(std::string_view name, const amqp_field_value_t& value) {
    headers_.push_back({raw(name), value});
  }
  [[nodiscard]] std::int64_t number(std::string_view header) {
    const amqp_field_value_t* field = find_field(table_of(headers_), header);
    return field != nullptr ? integer_of(*field).value_or(0) : 0;
  }
  // The fields give the same message back.
  [[nodiscard]] bool are_complete() const { return complete_; }
  [[nodiscard]] std::string encode();

 private:
  amqp_bytes_t keep(std::string text) { return raw(texts_.emplace_back(std::move(text))); }
  void set_text(amqp_flags_t flag, amqp_bytes_t Properties::*member, std::string_view text);
  void set_id(amqp_flags_t flag, amqp_bytes_t Properties::*member, const pn_atom_t& id);
  void read_header(pn_message_t* from);
  void read_map(pn_data_t* map);
  [[nodiscard]] std::optional<amqp_field_value_t> field_of(const pn_atom_t& atom);

  Properties properties_{};
  std::vector<amqp_table_entry_t> headers_;
  std::deque<std::string> texts_;
  bool complete_ = true;
};

void Fields::set_text(amqp_flags_t flag, amqp_bytes_t Properties::*member, std::string_view text) {
  complete_ = complete_ && text.size() <= short_string_max;
  if (text.empty() || text.size() > short_string_max) return;
  properties_._flags |= flag;
  properties_.*member = keep(std::string{text});
}

void Fields::set_id(amqp_flags_t flag, amqp_bytes_t Properties::*member, const pn_atom_t& id) {
  complete_ = complete_ && (id.type == PN_NULL || id.type == PN_STRING);
  if (id.type == PN_STRING || id.type == PN_BINARY) set_text(flag, member, text_of(id.u.as_bytes));
  if (id.type == PN_ULONG) set_text(flag, member, std::to_string(id.u.as_ulong));
  if (id.type == PN_UUID) set_text(flag, member, "urn:uuid:" + uuid_text(id.u.as_uuid));
}

std::optional<amqp_field_value_t> Fields::field_of(const pn_atom_t& atom) {
  complete_ = complete_ && (atom.type == PN_STRING || atom.type == PN_LONG || atom.type == PN_INT ||
                            atom.type == PN_BOOL || atom.type == PN_DOUBLE);
  amqp_field_value_t field{};
  switch (atom.type) {
    case PN_BOOL: return flag_field(atom.u.as_bool);
    case PN_UBYTE: return integer_field(atom.u.as_ubyte, 'B');
    case PN_BYTE: return integer_field(atom.u.as_byte, 'b');
    case PN_USHORT: return integer_field(atom.u.as_ushort, 'u');
    case PN_SHORT: return integer_field(atom.u.as_short, 's');
    case PN_UINT: return integer_field(atom.u.as_uint);
    case PN_INT: return integer_field(atom.u.as_int, 'I');
    case PN_ULONG: return integer_field(static_cast<std::int64_t>(atom.u.as_ulong));
    case PN_LONG: return integer_field(atom.u.as_long);
    case PN_TIMESTAMP: return integer_field(atom.u.as_timestamp / 1000, 'T');
    case PN_NULL: field.kind = 'V'; return field;
    case PN_FLOAT:
    case PN_DOUBLE:
      field.kind = 'd';
      field.value.f64 = atom.type == PN_FLOAT ? static_cast<double>(atom.u.as_float) : atom.u.as_double;
      return field;
    case PN_STRING:
    case PN_SYMBOL:
    case PN_BINARY:
      field = string_field(text_of(atom.u.as_bytes));
      if (atom.type == PN_BINARY) field.kind = 'x';
      return field;
    default: return std::nullopt;
  }
}

void Fields::read_map(pn_data_t* map) {
  pn_data_rewind(map);
  if (!pn_data_next(map) || pn_data_type(map) != PN_MAP) return;
  for (pn_data_enter(map); pn_data_next(map);) {
    const pn_atom_t key = pn_data_get_atom(map);
    if (!pn_data_next(map)) return;
    const std::string_view name =
        key.type == PN_STRING || key.type == PN_SYMBOL ? text_of(key.u.as_bytes) : "";
    const auto field = field_of(pn_data_get_atom(map));
    const bool fits =
        field && !name.empty() && name.size() <= short_string_max && !name.starts_with(sections_header);
    if (fits) add_header(name, *field);
    complete_ = complete_ && fits && key.type == PN_STRING && !name.starts_with("x-");
  }
}

void Fields::read_header(pn_message_t* from) {
  properties_._flags |= AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_PRIORITY_FLAG;
  properties_.delivery_mode =
      pn_message_is_durable(from) ? AMQP_DELIVERY_PERSISTENT : AMQP_DELIVERY_NONPERSISTENT;
  properties_.priority = pn_message_get_priority(from);
  if (const pn_millis_t ttl = pn_message_get_ttl(from); ttl > 0)
    set_text(AMQP_BASIC_EXPIRATION_FLAG, &Properties::expiration, std::to_string(ttl));
}

void Fields::read(pn_message_t* from) {
  read_header(from);
  set_id(AMQP_BASIC_MESSAGE_ID_FLAG, &Properties::message_id, pn_message_get_id(from));
  set_id(AMQP_BASIC_CORRELATION_ID_FLAG, &Properties::correlation_id, pn_message_get_correlation_id(from));
  set_text(AMQP_BASIC_USER_ID_FLAG, &Properties::user_id, text_of(pn_message_get_user_id(from)));
  set_text(AMQP_BASIC_CONTENT_TYPE_FLAG, &Properties::content_type,
           text_of(pn_message_get_content_type(from)));
  set_text(AMQP_BASIC_CONTENT_ENCODING_FLAG, &Properties::content_encoding,
           text_of(pn_message_get_content_encoding(from)));
  set_text(AMQP_BASIC_APP_ID_FLAG, &Properties::app_id, text_of(pn_message_get_group_id(from)));
  if (const std::string_view reply_to = text_of(pn_message_get_reply_to(from)); !reply_to.empty()) {
    const auto address = read_address(reply_to);
    const std::string queue =
        address && address->exchange.empty() ? address->key.value_or("") : std::string{reply_to};
    set_text(AMQP_BASIC_REPLY_TO_FLAG, &Properties::reply_to, queue);
    complete_ = complete_ && address_of_queue(queue) == reply_to;
  }
  const pn_timestamp_t created = pn_message_get_creation_time(from);
  if (created > 0) {
    properties_._flags |= AMQP_BASIC_TIMESTAMP_FLAG;
    properties_.timestamp = static_cast<std::uint64_t>(created / 1000);
  }
  read_map(pn_message_properties(from));
  read_map(pn_message_annotations(from));
  for (const char* text :
       {pn_message_get_address(from), pn_message_get_subject(from), pn_message_get_reply_to_group_id(from)})
    complete_ = complete_ && text == nullptr;
  complete_ = complete_ && created == 0 && pn_message_get_expiry_time(from) == 0 &&
              pn_message_get_group_sequence(from) == 0;
}

std::string Fields::encode() {
  properties_.headers = table_of(headers_);
  if (!headers_.empty()) properties_._flags |= AMQP_BASIC_HEADERS_FLAG;
  return encode_properties(properties_);
}

// Returns the value of body_header, or nothing for a single section of data.
std::string_view read_body(std::span<const Part> parts, std::string& body) {
  if (parts.size() == 1 && parts[0].section <= Section::value && parts[0].section != Section::sequence) {
    const bool is_data = parts[0].section == Section::data;
    if (const auto data = content_of(parts[0].value, Content::binary)) {
      body = *data;
      return is_data ? "" : "binary";
    }
    if (const auto text = content_of(parts[0].value, Content::string); text && !is_data) {
      body = *text;
      return "string";
    }
  }
  for (const Part& part : parts) body += part.encoded;
  return "encoded";
}

void write_body(std::string& out, std::string_view kind, std::string_view body) {
  const auto parts = kind == "encoded" ? split_sections(body) : std::nullopt;
  if (parts && (parts->empty() || parts->front().section >= Section::data))
    out += body;
  else
    append_section(out, kind == "string" || kind == "binary" ? Section::value : Section::data,
                   kind == "string" ? Content::string : Content::binary, body);
}

// False: the entry has no counterpart.
bool put_entry(pn_data_t* map, std::string_view name, bool as_symbol, const amqp_field_value_t& field) {
  if (field.kind == 'A' || field.kind == 'F' || field.kind == 'D' || !is_event_text(name)) return false;
  as_symbol ? pn_data_put_symbol(map, bytes_of(name)) : pn_data_put_string(map, bytes_of(name));
  if (const auto text = string_of(field)) {
    field.kind == 'S' && is_event_text(*text) ? pn_data_put_string(map, bytes_of(*text))
                                              : pn_data_put_binary(map, bytes_of(*text));
    return true;
  }
  switch (field.kind) {
    case 'V': pn_data_put_null(map); break;
    case 't': pn_data_put_bool(map, field.value.boolean != 0); break;
    case 'f': pn_data_put_float(map, field.value.f32); break;
    case 'd': pn_data_put_double(map, field.value.f64); break;
    case 'I': pn_data_put_int(map, field.value.i32); break;
    case 'T': pn_data_put_timestamp(map, static_cast<pn_timestamp_t>(field.value.u64 * 1000)); break;
    default: pn_data_put_long(map, integer_of(field).value_or(0));
  }
  return true;
}

pn_msgid_t id_of(std::string_view text) {
  constexpr std::string_view prefix = "urn:uuid:";
  pn_msgid_t id{};
  std::string digits{text.starts_with(prefix) ? text.substr(prefix.size()) : ""};
  std::erase(digits, '-');
  bool is_uuid = digits.size() == 2 * sizeof id.u.as_uuid.bytes;
  for (std::size_t at = 0; is_uuid && at < digits.size(); at += 2) {
    std::uint8_t byte = 0;
    is_uuid = std::from_chars(&digits[at], &digits[at + 2], byte, 16).ptr == &digits[at + 2];
    id.u.as_uuid.bytes[at / 2] = static_cast<char>(byte);
  }
  id.type = is_uuid ? PN_UUID : is_event_text(text) ? PN_STRING : PN_BINARY;
  if (!is_uuid) id.u.as_bytes = bytes_of(text);
  return id;
}

void write_properties(pn_message_t* to, const Properties& from) {
  const auto set = [&](int (*setter)(pn_message_t*, const char*), const std::string& text) {
    if (!text.empty() && is_event_text(text)) setter(to, text.c_str());
  };
  if (from.message_id.len > 0) pn_message_set_id(to, id_of(view(from.message_id)));
  if (from.correlation_id.len > 0) pn_message_set_correlation_id(to, id_of(view(from.correlation_id)));
  set(pn_message_set_content_type, copy(from.content_type));
  set(pn_message_set_content_encoding, copy(from.content_encoding));
  set(pn_message_set_group_id, copy(from.app_id));
  if (from.reply_to.len > 0) set(pn_message_set_reply_to, address_of_queue(view(from.reply_to)));
  pn_message_set_creation_time(to, static_cast<pn_timestamp_t>(from.timestamp * 1000));
  pn_data_t* map = pn_message_properties(to);
  pn_data_put_map(map);
  pn_data_enter(map);
  for (const auto& [name, field] : entries_of(from.headers))
    if (!view(name).starts_with("x-")) put_entry(map, view(name), false, field);
  pn_data_exit(map);
  if (pn_data_get_map(map) == 0) pn_data_clear(map);
}

// Annotations that the sender has set stay. The headers that begin with "x-" are added to them.
void write_annotations(pn_message_t* to, const Message& message, const Properties& from) {
  std::vector<std::string> taken{std::string{sections_header}, std::string{body_header}};
  pn_data_t* map = pn_message_annotations(to);
  pn_data_rewind(map);
  if (!pn_data_next(map) || pn_data_type(map) != PN_MAP) {
    pn_data_clear(map);
    pn_data_put_map(map);
  }
  for (pn_data_enter(map); pn_data_next(map); pn_data_next(map))
    taken.emplace_back(text_of(pn_data_get_symbol(map)));
  const auto add = [&](std::string_view name, const amqp_field_value_t& field) {
    if (std::ranges::count(taken, name) == 0 && put_entry(map, name, true, field)) taken.emplace_back(name);
  };
  add("x-exchange", string_field(message.exchange));
  add("x-routing-key", string_field(message.routing_key));
  if (from.type.len > 0) add("x-basic-type", string_field(view(from.type)));
  for (const auto& [name, field] : entries_of(from.headers))
    if (view(name).starts_with("x-")) add(view(name), field);
  pn_data_exit(map);
}

std::optional<std::string_view> text_header(const Properties& properties, std::string_view name) {
  const amqp_field_value_t* field = find_field(properties.headers, name);
  return field != nullptr ? string_of(*field) : std::nullopt;
}

}  // namespace

std::string uuid_text(const pn_uuid_t& uuid) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (std::size_t index = 0; const char byte : uuid.bytes) {
    if (index >= 4 && index <= 10 && index % 2 == 0) text += '-';
    text += {digits[static_cast<unsigned char>(byte) >> 4], digits[byte & 15]};
    ++index;
  }
  return text;
}

Outcome<Converted> read_message(std::string_view encoded) {
  const auto parts = split_sections(encoded);
  if (!parts) return Refusal{AMQP_SYNTAX_ERROR, "the sections of the message are malformed"};
  const auto body =
      std::ranges::find_if(*parts, [](const Part& part) { return part.section >= Section::data; });
  std::string metadata, bare;
  for (auto part = parts->begin(); part != body; ++part) {
    if (part->section != Section::delivery_annotations) metadata += part->encoded;
    if (part->section >= Section::annotations) bare += part->encoded;
  }
  if (metadata.size() > metadata_bytes_max)
    return Refusal{AMQP_CONTENT_TOO_LARGE, "the properties of the message exceed 48 KiB"};
  const ProtonMessage decoded = decode_metadata(metadata);
  if (!decoded) return Refusal{AMQP_SYNTAX_ERROR, "the properties of the message are malformed"};
  pn_message_t* from = decoded.get();
  Converted result{{},
                   std::string{text_of(pn_message_get_address(from))},
                   std::string{text_of(pn_message_get_subject(from))},
                   std::string{text_of(pn_message_get_user_id(from))}};
  Fields fields;
  fields.read(from);
  constexpr std::int64_t jms_topic = 1, jms_temporary_topic = 3;
  const std::int64_t destination = fields.number("x-opt-jms-dest");
  result.is_for_topic = destination == jms_topic || destination == jms_temporary_topic;
  result.asks_for_delay =
      fields.number("x-opt-delivery-time") > 0 || fields.number("x-opt-delivery-delay") > 0;
  if (const std::string_view kind = read_body({body, parts->end()}, result.message.body); !kind.empty())
    fields.add_header(body_header, string_field(kind));
  amqp_field_value_t sections = string_field(bare);
  sections.kind = 'x';
  if (!fields.are_complete()) fields.add_header(sections_header, sections);
  result.message.properties = fields.encode();
  if (const pn_millis_t ttl = pn_message_get_ttl(from); ttl > 0)
    result.message.ttl = std::chrono::milliseconds{ttl};
  return result;
}

ProtonMessage metadata_of(const Message& message, std::uint64_t earlier_tries) {
  Pool pool;
  const Properties from = decode_properties(pool, message.properties).value_or(Properties{});
  const auto sections = text_header(from, sections_header);
  ProtonMessage to = decode_metadata(sections.value_or(""));
  const bool has_sections = sections && to;
  if (!to) to = decode_metadata({});
  if (!has_sections) write_properties(to.get(), from);
  // Any client can write the header, but the gateway has checked the property.
  pn_message_set_user_id(to.get(), from.user_id.len > 0 ? bytes_of(view(from.user_id)) : pn_bytes_null);
  write_annotations(to.get(), message, from);
  pn_millis_t ttl = 0;
  std::from_chars(view(from.expiration).begin(), view(from.expiration).end(), ttl);
  pn_message_set_ttl(to.get(), ttl);
  pn_message_set_durable(to.get(), from.delivery_mode == AMQP_DELIVERY_PERSISTENT);
  if ((from._flags & AMQP_BASIC_PRIORITY_FLAG) != 0) pn_message_set_priority(to.get(), from.priority);
  pn_message_set_delivery_count(to.get(), static_cast<std::uint32_t>(earlier_tries));
  pn_message_set_first_acquirer(to.get(), earlier_tries == 0);
  return to;
}

std::string write_message(const Message& message, std::uint64_t earlier_tries) {
  const ProtonMessage to = metadata_of(message, earlier_tries);
  std::string out;
  for (std::size_t room = 512; out.empty(); room *= 4) {
    out.resize(room);
    std::size_t size = room;
    const int error = pn_message_encode(to.get(), out.data(), &size);
    out.resize(error == 0 ? size : 0);
    if (error != PN_OVERFLOW) break;
  }
  Pool pool;
  const Properties from = decode_properties(pool, message.properties).value_or(Properties{});
  write_body(out, text_header(from, body_header).value_or(""), message.body);
  return out;
}

}  // namespace boato::gateway::amqp::v1
