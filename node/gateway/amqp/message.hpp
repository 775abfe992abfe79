// SPDX-License-Identifier: Apache-2.0
// An AMQP message, and its form as an event.
#pragma once

#include <boato/topic.hpp>

#include "node/gateway/amqp/codec.hpp"

namespace boato::gateway::amqp {

constexpr std::string_view priority_attribute = "amqp_priority";

struct Message {
  std::string exchange{}, routing_key{};
  std::string properties{};  // encoded
  std::string body{};
  std::optional<Duration> ttl{};  // of the property `expiration`

  [[nodiscard]] std::size_t size() const {
    return exchange.size() + routing_key.size() + properties.size() + body.size();
  }
};

// The routing key is the event's key, and each header is an attribute. The exchange and the other properties
// are attributes whose names begin with "amqp_". If one does not fit, the event also has an envelope with the
// exchange and all properties. The object has views of the message.
class EventForm {
 public:
  explicit EventForm(const Message& message);

  [[nodiscard]] Bytes payload() const { return bytes(wrapped_.empty() ? body_ : wrapped_); }
  [[nodiscard]] PublishOptions& options() { return options_; }

 private:
  Pool pool_;
  std::string_view body_;
  std::string header_types_, envelope_type_, wrapped_;
  PublishOptions options_;
};

// Empty if no attribute can have this value.
[[nodiscard]] std::optional<Value> value_of(const amqp_field_value_t& field);
[[nodiscard]] Message message_of(const Event& event);

struct Death {
  std::string_view queue, reason;
  WallTime time;
};
// Empty unless a keeper has forwarded the event as a dead letter. The queue has its name in boato.
[[nodiscard]] std::optional<Death> death_of(const Event& event);
// The message as it goes to this exchange: with x-death, and without expiration. A new routing key
// also replaces those of the header CC.
[[nodiscard]] Message dead_letter_of(Message message, const Death& last, std::string_view exchange,
                                     const std::optional<std::string>& routing_key);
// The queues in which a dead letter has died since a consumer last rejected it. It would circle for ever
// there.
[[nodiscard]] std::vector<std::string> queues_of_cycle(const Message& letter);

[[nodiscard]] std::uint8_t priority_of(const Message& message);
// Its property `expiration` is 0.
[[nodiscard]] bool expires_at_once(const Event& event);
// A queue whose dead letters need them stores a message's further routing keys in the header BCC.
void hide_keys(Message& message, const std::vector<std::string>& keys);
// Removes that header, and returns its keys.
std::vector<std::string> take_hidden_keys(Message& message);
void set_delivery_count(Message& message, std::uint64_t count);

}  // namespace boato::gateway::amqp
