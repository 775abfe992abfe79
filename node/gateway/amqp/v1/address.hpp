// SPDX-License-Identifier: Apache-2.0
// The addresses of links and messages, in both spellings that RabbitMQ 4 knows.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace boato::gateway::amqp::v1 {

// The names are not scoped.
struct Address {
  std::string exchange{};            // empty: the key names a queue
  std::optional<std::string> key{};  // empty: each message's subject
  bool declares = false;             // a missing queue is created
  bool is_topic = false;             // a message that reaches no queue is accepted

  bool operator==(const Address&) const = default;
};

// "/queues/Q", "/exchanges/X/KEY" and "/exchanges/X", with percent-encoding. The older spellings are "Q",
// "/queue/Q", "/amq/queue/Q", "/exchange/X/KEY", "/exchange/X" and "/topic/KEY". Empty: it is none of these.
// If the client says that it is a topic, any text that names no exchange is a topic of JMS.
[[nodiscard]] std::optional<Address> read_address(std::string_view text, bool is_topic = false);
[[nodiscard]] std::string address_of_exchange(std::string_view name, std::string_view key);
[[nodiscard]] std::string address_of_queue(std::string_view name);

}  // namespace boato::gateway::amqp::v1
