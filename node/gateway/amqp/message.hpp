// SPDX-License-Identifier: Apache-2.0
// An AMQP message, and its form as an event.
#pragma once

#include <boato/topic.hpp>

#include "node/gateway/amqp/codec.hpp"

namespace boato::gateway::amqp {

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

// The message of any event in the queue of this name.
[[nodiscard]] Message message_of(const Event& event, std::string_view queue);

// The message as it goes from `queue` to the dead-letter queue `target`: with x-death, and without
// expiration.
[[nodiscard]] Message dead_letter_of(Message message, std::string_view queue, std::string_view reason,
                                     std::string_view target, WallTime time);

}  // namespace boato::gateway::amqp
