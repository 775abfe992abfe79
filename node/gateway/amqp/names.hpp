// SPDX-License-Identifier: Apache-2.0
// Virtual hosts, and the names of queues and exchanges in the table and in boato.
// A scoped name is the client's name, behind "amq.vhost/HOST/" unless its host is "/". No client can declare
// a name that begins with "amq.", so the hosts cannot meet.
#pragma once

#include <string>
#include <string_view>

namespace boato::gateway::amqp {

constexpr std::string_view reserved_prefix = "amq.";
// The topics of JMS are the routing keys of this exchange.
constexpr std::string_view jms_exchange = "amq.jms";

class VirtualHost {
 public:
  VirtualHost() = default;
  [[nodiscard]] static VirtualHost named(std::string_view name);
  [[nodiscard]] static VirtualHost of(std::string_view scoped);

  [[nodiscard]] bool is_default() const { return prefix_.empty(); }
  [[nodiscard]] std::string scoped(std::string_view name) const;

 private:
  std::string prefix_;
};

// The name that the client knows.
[[nodiscard]] std::string_view visible(std::string_view scoped);
// The name in the patterns of the users file: "@HOST/NAME" outside the host "/".
[[nodiscard]] std::string resource_of(std::string_view scoped);
// The boato queue. It has the scoped name if that is valid, and otherwise one under "amq.named/".
[[nodiscard]] std::string native_name(std::string_view scoped);
// Writes each byte other than a letter, a digit, '.', '_' or '-' as "%XX".
[[nodiscard]] std::string percent_encoded(std::string_view text);

}  // namespace boato::gateway::amqp
