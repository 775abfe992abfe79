// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/message.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/common/metadata.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace boato::gateway::amqp {
namespace {

using Properties = amqp_basic_properties_t;

constexpr std::string_view protocol_name = "amqp", attribute_prefix = "amqp_";
constexpr std::string_view exchange_attribute = "amqp_exchange", timestamp_attribute = "amqp_timestamp";
// The type letters of the headers, by rising name. It is present unless the values imply them.
constexpr std::string_view types_attribute = "amqp_header_types";

template <class T>
struct Property {
  std::string_view attribute;
  amqp_flags_t flag;
  T Properties::*member;
};
constexpr std::array<Property<amqp_bytes_t>, 9> text_properties{{
    {"amqp_content_encoding", AMQP_BASIC_CONTENT_ENCODING_FLAG, &Properties::content_encoding},
    {"amqp_correlation_id", AMQP_BASIC_CORRELATION_ID_FLAG, &Properties::correlation_id},
    {"amqp_reply_to", AMQP_BASIC_REPLY_TO_FLAG, &Properties::reply_to},
    {"amqp_expiration", AMQP_BASIC_EXPIRATION_FLAG, &Properties::expiration},
    {"amqp_message_id", AMQP_BASIC_MESSAGE_ID_FLAG, &Properties::message_id},
    {"amqp_type", AMQP_BASIC_TYPE_FLAG, &Properties::type},
    {"amqp_user_id", AMQP_BASIC_USER_ID_FLAG, &Properties::user_id},
    {"amqp_app_id", AMQP_BASIC_APP_ID_FLAG, &Properties::app_id},
    {"amqp_cluster_id", AMQP_BASIC_CLUSTER_ID_FLAG, &Properties::cluster_id},
}};
constexpr std::array<Property<std::uint8_t>, 2> octet_properties{{
    {"amqp_delivery_mode", AMQP_BASIC_DELIVERY_MODE_FLAG, &Properties::delivery_mode},
    {priority_attribute, AMQP_BASIC_PRIORITY_FLAG, &Properties::priority},
}};

bool has_flag(const Properties& properties, amqp_flags_t flag) { return (properties._flags & flag) != 0; }

amqp_field_value_t field_of(const Value& value, char kind) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return integer_field(*number, kind);
  if (const auto* text = std::get_if<std::string_view>(&value)) return string_field(*text);
  if (const auto* flag = std::get_if<bool>(&value)) return flag_field(*flag);
  amqp_field_value_t field{};
  field.kind = 'V';
  if (const auto* data = std::get_if<Bytes>(&value)) {
    field = string_field({reinterpret_cast<const char*>(data->data()), data->size()});
    field.kind = 'x';
  } else if (const auto* real = std::get_if<double>(&value); real && kind == 'f') {
    field.kind = 'f';
    field.value.f32 = static_cast<float>(*real);
  } else if (real) {
    field.kind = 'd';
    field.value.f64 = *real;
  }
  return field;
}

// These two return false if something does not fit.
bool add_properties(AttributeList& list, const Properties& properties) {
  bool fits = true;
  for (const auto& [name, flag, member] : text_properties)
    if (has_flag(properties, flag)) fits &= list.add(name, view(properties.*member));
  for (const auto& [name, flag, member] : octet_properties)
    if (has_flag(properties, flag)) fits &= list.add(name, std::int64_t{properties.*member});
  if (has_flag(properties, AMQP_BASIC_TIMESTAMP_FLAG))
    fits &= list.add(timestamp_attribute, static_cast<std::int64_t>(properties.timestamp));
  return fits;
}

bool add_headers(AttributeList& list, const amqp_table_t& table, std::string& types) {
  std::vector<amqp_table_entry_t> headers{entries_of(table).begin(), entries_of(table).end()};
  std::ranges::sort(headers, {}, [](const amqp_table_entry_t& header) { return view(header.key); });
  bool fits = true, implied = !headers.empty();
  for (const auto& [name, field] : headers) {
    const std::optional<Value> value = value_of(field);
    fits &= value && !view(name).starts_with(attribute_prefix) && list.add(view(name), *value);
    implied &= value && field_of(*value, 0).kind == field.kind;
    types.push_back(static_cast<char>(field.kind));
  }
  return fits && (implied || list.add(types_attribute, std::string_view{types}));
}

// False: the attribute is no property.
bool set_property(Properties& properties, const Attribute& attribute) {
  const auto set = [&](amqp_flags_t flag, auto& member, auto value) {
    properties._flags |= flag;
    member = value;
    return true;
  };
  if (const auto* text = std::get_if<std::string_view>(&attribute.value);
      text && text->size() <= short_string_max)
    for (const auto& [name, flag, member] : text_properties)
      if (name == attribute.name) return set(flag, properties.*member, raw(*text));
  const auto* number = std::get_if<std::int64_t>(&attribute.value);
  if (number == nullptr) return false;
  for (const auto& [name, flag, member] : octet_properties)
    if (name == attribute.name) return set(flag, properties.*member, static_cast<std::uint8_t>(*number));
  return attribute.name == timestamp_attribute &&
         set(AMQP_BASIC_TIMESTAMP_FLAG, properties.timestamp, static_cast<std::uint64_t>(*number));
}

std::optional<std::string_view> text_attribute(const Event& event, std::string_view name) {
  const auto* text = std::get_if<std::string_view>(event.find(name));
  return text ? std::optional{*text} : std::nullopt;
}

std::string properties_of(const Event& event) {
  Properties properties{};
  properties.content_type = raw(own_content_type(event));
  if (properties.content_type.len > 0) properties._flags |= AMQP_BASIC_CONTENT_TYPE_FLAG;
  const std::optional<std::string_view> types = text_attribute(event, types_attribute);
  std::vector<amqp_table_entry_t> headers;
  for (const Attribute& attribute : event.attributes()) {
    if (attribute.name.starts_with('$') || attribute.name == exchange_attribute ||
        attribute.name == types_attribute || set_property(properties, attribute))
      continue;
    const char kind = types && headers.size() < types->size() ? (*types)[headers.size()] : '\0';
    headers.push_back({raw(attribute.name), field_of(attribute.value, kind)});
  }
  properties.headers = table_of(headers);
  if (types || !headers.empty()) properties._flags |= AMQP_BASIC_HEADERS_FLAG;
  return encode_properties(properties);
}

// Native peers can write any envelope, so it is checked before a client sees it.
bool read_envelope(std::string_view metadata, Message& message) {
  FieldReader reader{metadata};
  const std::string_view exchange = reader.field();
  Pool pool;
  if (exchange.size() > short_string_max || !decode_properties(pool, reader.rest())) return false;
  message.exchange = exchange;
  message.properties = reader.rest();
  return true;
}

std::span<const amqp_field_value_t> array_in(const amqp_table_t& headers, std::string_view name) {
  const amqp_field_value_t* field = find_field(headers, name);
  if (field == nullptr || field->kind != 'A') return {};
  return {field->value.array.entries, static_cast<std::size_t>(field->value.array.num_entries)};
}

// The entries of x-death, the newest first.
std::span<const amqp_field_value_t> deaths_in(const amqp_table_t& headers) {
  return array_in(headers, "x-death");
}

// Without a value, it removes the header.
void set_header(Message& message, std::string_view name, const std::optional<amqp_field_value_t>& value) {
  Pool pool;
  Properties properties = decode_properties(pool, message.properties).value_or(Properties{});
  std::vector<amqp_table_entry_t> headers;
  if (value) headers.push_back({raw(name), *value});
  for (const amqp_table_entry_t& header : entries_of(properties.headers))
    if (view(header.key) != name) headers.push_back(header);
  properties.headers = table_of(headers);
  properties._flags |= AMQP_BASIC_HEADERS_FLAG;
  message.properties = encode_properties(properties);
}

amqp_field_value_t field_in(const amqp_field_value_t& death, std::string_view name) {
  const amqp_field_value_t* found = death.kind == 'F' ? find_field(death.value.table, name) : nullptr;
  return found ? *found : amqp_field_value_t{};
}

// Returns how often the message has died in this queue for this reason. `others` gets the rest of x-death.
std::int64_t earlier_deaths(const amqp_table_t& headers, std::string_view queue, std::string_view reason,
                            std::vector<amqp_field_value_t>& others) {
  std::int64_t count = 0;
  for (const amqp_field_value_t& death : deaths_in(headers)) {
    if (string_of(field_in(death, "queue")) == queue && string_of(field_in(death, "reason")) == reason)
      count = std::min(integer_of(field_in(death, "count")).value_or(0), INT64_MAX - 1);
    else if (death.kind == 'F')
      others.push_back(death);
  }
  return count;
}

}  // namespace

std::optional<Value> value_of(const amqp_field_value_t& field) {
  if (const auto number = integer_of(field)) return Value{*number};
  switch (field.kind) {
    case 'V': return Value{};
    case 't': return Value{field.value.boolean != 0};
    case 'S': return Value{view(field.value.bytes)};
    case 'x': return Value{bytes(view(field.value.bytes))};
    case 'f':
    case 'd': {
      const double real = field.kind == 'f' ? static_cast<double>(field.value.f32) : field.value.f64;
      return std::isfinite(real) ? std::optional{Value{real}} : std::nullopt;
    }
    default: return std::nullopt;
  }
}

EventForm::EventForm(const Message& message) : body_{message.body} {
  const Properties properties = decode_properties(pool_, message.properties).value_or(Properties{});
  // Two placeholders keep room for the attributes that a keeper adds to a dead letter.
  constexpr std::array<std::string_view, 2> placeholders{"amqp_tries", "amqp_cause"};
  AttributeList list;
  for (const std::string_view name : placeholders) list.add(name, name);
  bool fits = message.exchange.empty() || list.add(exchange_attribute, std::string_view{message.exchange});
  fits &= add_properties(list, properties);
  if (has_flag(properties, AMQP_BASIC_HEADERS_FLAG))
    fits &= add_headers(list, properties.headers, header_types_);
  options_.attributes.assign(list.attributes().begin() + placeholders.size(), list.attributes().end());
  options_.key = message.routing_key;
  if (has_flag(properties, AMQP_BASIC_CONTENT_TYPE_FLAG)) {
    const std::string_view type = options_.content_type = view(properties.content_type);
    fits &= !type.empty() && is_event_text(type) && !type.starts_with(envelope_type({}));
  }
  if (fits) return;
  std::string metadata;
  put_field(metadata, message.exchange);
  wrapped_ = wrap({metadata.append(message.properties), message.body});
  options_.content_type = envelope_type_ = envelope_type(protocol_name);
}

Message message_of(const Event& event) {
  const Envelope envelope = unwrap(event, protocol_name);
  Message message{.body = std::string{envelope.payload}};
  if (envelope.metadata.empty() || !read_envelope(envelope.metadata, message)) {
    message.exchange = text_attribute(event, exchange_attribute).value_or("").substr(0, short_string_max);
    message.properties = properties_of(event);
  }
  message.routing_key =
      event.key().empty() && message.exchange.empty() ? visible(event.topic()) : event.key();
  return message;
}

std::optional<Death> death_of(const Event& event) {
  const std::optional<std::string_view> cause = text_attribute(event, "$cause");
  if (!cause) return std::nullopt;
  return Death{event.topic(),
               cause == "ttl"    ? "expired"
               : cause == "full" ? "maxlen"
                                 : "delivery_limit",
               event.time()};
}

std::vector<std::string> queues_of_cycle(const Message& letter) {
  Pool pool;
  std::vector<std::string> queues;
  for (const amqp_field_value_t& death :
       deaths_in(decode_properties(pool, letter.properties).value_or(Properties{}).headers)) {
    if (string_of(field_in(death, "reason")) == "rejected") break;
    queues.emplace_back(string_of(field_in(death, "queue")).value_or(""));
  }
  return queues;
}

std::uint8_t priority_of(const Message& message) {
  Pool pool;
  return decode_properties(pool, message.properties).value_or(Properties{}).priority;
}

bool expires_at_once(const Event& event) { return text_attribute(event, "amqp_expiration") == "0"; }

void hide_keys(Message& message, const std::vector<std::string>& keys) {
  std::vector<amqp_field_value_t> fields(keys.size());
  std::ranges::transform(keys, fields.begin(), string_field);
  set_header(message, "BCC", array_field(fields));
}

std::vector<std::string> take_hidden_keys(Message& message) {
  Pool pool;
  std::vector<std::string> keys;
  for (const amqp_field_value_t& key :
       array_in(decode_properties(pool, message.properties).value_or(Properties{}).headers, "BCC"))
    keys.emplace_back(string_of(key).value_or(""));
  if (!keys.empty()) set_header(message, "BCC", std::nullopt);
  return keys;
}

void set_delivery_count(Message& message, std::uint64_t count) {
  set_header(message, "x-delivery-count", integer_field(static_cast<std::int64_t>(count)));
}

Message dead_letter_of(Message message, const Death& last, std::string_view exchange,
                       const std::optional<std::string>& routing_key) {
  const std::string_view queue = visible(last.queue), reason = last.reason;
  Pool pool;
  Properties properties = decode_properties(pool, message.properties).value_or(Properties{});
  std::vector<amqp_field_value_t> deaths(1);
  const std::int64_t count = earlier_deaths(properties.headers, queue, reason, deaths) + 1;
  std::vector keys{string_field(message.routing_key)};
  std::ranges::copy_if(array_in(properties.headers, "CC"), std::back_inserter(keys),
                       [](const amqp_field_value_t& key) { return key.kind == 'S'; });
  std::vector<amqp_table_entry_t> death{
      {raw("count"), integer_field(count)},
      {raw("reason"), string_field(reason)},
      {raw("queue"), string_field(queue)},
      {raw("time"), integer_field(last.time.time_since_epoch() / std::chrono::seconds{1}, 'T')},
      {raw("exchange"), string_field(message.exchange)},
      {raw("routing-keys"), array_field(keys)}};
  if (has_flag(properties, AMQP_BASIC_EXPIRATION_FLAG))
    death.push_back({raw("original-expiration"), string_field(view(properties.expiration))});
  deaths.front() = table_field(death);

  std::vector<amqp_table_entry_t> headers{{raw("x-death"), array_field(deaths)}};
  for (const amqp_table_entry_t& header : entries_of(properties.headers))
    if (view(header.key) != "x-death" && (!routing_key || view(header.key) != "CC"))
      headers.push_back(header);
  if (find_field(properties.headers, "x-first-death-queue") == nullptr) {
    headers.push_back({raw("x-first-death-exchange"), string_field(message.exchange)});
    headers.push_back({raw("x-first-death-queue"), string_field(queue)});
    headers.push_back({raw("x-first-death-reason"), string_field(reason)});
  }
  properties.headers = table_of(headers);
  properties._flags =
      (properties._flags | AMQP_BASIC_HEADERS_FLAG) & ~amqp_flags_t{AMQP_BASIC_EXPIRATION_FLAG};
  return {.exchange = std::string{exchange},
          .routing_key = routing_key.value_or(message.routing_key),
          .properties = encode_properties(properties),
          .body = std::move(message.body)};
}

}  // namespace boato::gateway::amqp
