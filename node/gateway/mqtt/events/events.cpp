// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/events/events.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/gateway/common/metadata.hpp"
#include "node/gateway/mqtt/protocol/decode.hpp"
#include "node/gateway/mqtt/protocol/encode.hpp"
#include "node/gateway/mqtt/protocol/names.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t key_bytes_max = 255, content_type_bytes_max = 255;
constexpr std::string_view own_attributes = "mqtt.";

// A longer name travels in the envelope. Its key is cut between two characters.
std::string_view key_of(std::string_view name) {
  std::size_t size = std::min(name.size(), key_bytes_max);
  while (size < name.size() && (static_cast<unsigned char>(name[size]) & 0xC0) == 0x80) --size;
  return name.substr(0, size);
}

std::uint8_t usual_qos(std::string_view topic) { return topic == live_topic ? 0 : 1; }

// An event sorts its attributes by name. This gives the sorted position of each user property, if any has
// moved.
std::string order_of(const Properties& properties) {
  std::string order;
  for (const auto& own : properties.user)
    order.push_back(static_cast<char>(
        std::ranges::count_if(properties.user, [&](const auto& other) { return other.first < own.first; })));
  return std::ranges::is_sorted(order) ? std::string{} : order;
}

// False if some property does not fit. `order` backs one of the attributes.
bool add_properties(AttributeList& list, const Properties& properties, std::string& order) {
  bool fits = true;
  if (properties.utf8) fits = list.add("mqtt.utf8", *properties.utf8 != 0);
  if (properties.response_topic) fits = list.add("mqtt.response_topic", *properties.response_topic) && fits;
  if (properties.correlation) fits = list.add("mqtt.correlation", bytes(*properties.correlation)) && fits;
  for (const auto& [name, value] : properties.user)
    fits = !name.starts_with(own_attributes) && list.add(name, value) && fits;
  if (fits) order = order_of(properties);
  if (!order.empty()) fits = list.add("mqtt.order", bytes(order));
  const auto& type = properties.content_type;
  return fits && (!type || (!type->empty() && type->size() <= content_type_bytes_max &&
                            !type->starts_with(envelope_type(""))));
}

template <class T>
std::optional<T> attribute_as(const Event& event, std::string_view name) {
  const T* value = std::get_if<T>(event.find(name));
  return value ? std::optional<T>{*value} : std::nullopt;
}

std::string_view binary_attribute(const Event& event, std::string_view name) {
  const Bytes data = attribute_as<Bytes>(event, name).value_or(Bytes{});
  return {reinterpret_cast<const char*>(data.data()), data.size()};
}

std::string properties_of(const Event& event) {
  Properties properties;
  if (const std::string_view type = own_content_type(event); !type.empty() && is_string(type))
    properties.content_type = type;
  if (const auto utf8 = attribute_as<bool>(event, "mqtt.utf8")) properties.utf8 = *utf8 ? 1 : 0;
  if (const auto name = attribute_as<std::string_view>(event, "mqtt.response_topic");
      name && is_name(*name) && is_string(*name))
    properties.response_topic = name;
  if (event.find("mqtt.correlation") != nullptr)
    properties.correlation = attribute_as<std::string_view>(event, "mqtt.correlation")
                                 .value_or(binary_attribute(event, "mqtt.correlation"));
  std::vector<std::pair<std::string_view, std::string>> sorted;
  for (const Attribute& attribute : event.attributes()) {
    if (attribute.name.starts_with(own_attributes) || is_added_by_restore(event, attribute)) continue;
    std::string text = attribute_text(attribute.value);
    if (is_string(attribute.name) && is_string(text)) sorted.emplace_back(attribute.name, std::move(text));
  }
  const std::string_view order = binary_attribute(event, "mqtt.order");
  for (std::size_t index = 0; index < sorted.size(); ++index) {
    const auto& [name, value] =
        sorted[order.size() == sorted.size() ? static_cast<unsigned char>(order[index]) % sorted.size()
                                             : index];
    properties.user.emplace_back(name, value);
  }
  return encode_message_properties(properties);
}

}  // namespace

MessageEvent::MessageEvent(std::string_view topic, const Message& message) {
  AttributeList list;
  if (!message.client.empty() || is_gateway_topic(topic))
    list.add("mqtt.client", std::string_view{message.client});
  if (message.qos != usual_qos(topic)) list.add("mqtt.qos", std::int64_t{message.qos});
  if (message.retain) list.add("mqtt.retain", true);
  if (message.expiry) list.add("mqtt.expiry", std::int64_t{*message.expiry});
  const auto add_count = [&](std::string_view name, std::uint64_t count) {
    if (count != 0) list.add(name, static_cast<std::int64_t>(count));
  };
  if (topic == live_topic) add_count("mqtt.after", message.after);
  if (topic == kept_topic) {
    add_count("mqtt.follows", message.follows);
    add_count("mqtt.id", message.packet_id);
    add_count("mqtt.will", message.will_of);
    if (message.stores) list.add("mqtt.store", true);
  }
  Properties properties;
  const bool fits =
      message.properties.empty() || (!decode_message_properties(message.properties, properties) &&
                                     add_properties(list, properties, order_));

  event_ = {bytes(message.payload), key_of(message.name), properties.content_type.value_or(""),
            list.attributes()};
  if (fits && event_.key.size() == message.name.size()) return;
  std::string metadata;
  put_field(metadata, message.name);
  wrapped_ = wrap({metadata.append(message.properties), message.payload});
  event_.payload = bytes(wrapped_);
  event_.content_type = type_ = envelope_type("mqtt");
}

Result<EventId> publish_event(Topic& topic, const Message& message, ReceiptLevel level,
                              std::function<void(const Result<Receipt>&)> on_receipt,
                              ProducerSequence producer) {
  MessageEvent encoded{topic.name(), message};
  BatchEvent event = encoded.take();
  PublishOptions options{
      .attributes = std::move(event.attributes), .key = event.key, .content_type = event.content_type};
  // A message that was sent once is sent again even if it has expired, so mqtt/kept must not hide it.
  if (message.expiry && topic.name() != kept_topic) options.ttl = message.expires_at() - message.time;
  options.receipt = on_receipt ? level : ReceiptLevel::accepted;
  options.on_receipt = std::move(on_receipt);
  options.producer = std::move(producer);
  const auto published = topic.try_publish(event.payload, options);
  return published ? Result<EventId>{published->id()} : published.error();
}

std::uint64_t count_in(const Event& event, std::string_view name) {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(attribute_as<std::int64_t>(event, name).value_or(0), 0));
}

MessagePtr message_of(const Event& event) {
  auto message = std::make_shared<Message>();
  const Envelope envelope = unwrap(event, "mqtt");
  message->name = is_gateway_topic(event.topic()) ? event.key() : event.topic();
  if (envelope.metadata.empty()) {
    message->properties = properties_of(event);
  } else {
    FieldReader in{envelope.metadata};
    if (const std::string_view name = in.field(); is_gateway_topic(event.topic())) message->name = name;
    if (Properties checked; !decode_message_properties(in.rest(), checked)) message->properties = in.rest();
  }
  if (!is_name(message->name) || message->name.size() > UINT16_MAX || !is_string(message->name))
    return nullptr;
  message->payload = envelope.payload;
  message->client = attribute_as<std::string_view>(event, "mqtt.client").value_or("");
  const std::int64_t qos = attribute_as<std::int64_t>(event, "mqtt.qos").value_or(usual_qos(event.topic()));
  message->qos = static_cast<std::uint8_t>(std::clamp<std::int64_t>(qos, 0, 2));
  message->retain = attribute_as<bool>(event, "mqtt.retain").value_or(false);
  if (const auto expiry = attribute_as<std::int64_t>(event, "mqtt.expiry"))
    message->expiry = static_cast<std::uint32_t>(std::clamp<std::int64_t>(*expiry, 0, UINT32_MAX));
  message->time = event.time();
  if (event.topic() == live_topic) {
    message->event = event.id();
    message->after = count_in(event, "mqtt.after");
  } else if (event.topic() == kept_topic) {
    message->packet_id = static_cast<std::uint16_t>(count_in(event, "mqtt.id"));
    message->will_of = count_in(event, "mqtt.will");
    message->gateway = event.id().publisher;
    message->stores = attribute_as<bool>(event, "mqtt.store").value_or(false);
  }
  return message;
}

}  // namespace boato::gateway::mqtt
