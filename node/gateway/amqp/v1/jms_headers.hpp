// SPDX-License-Identifier: Apache-2.0
// The header fields of JMS that a selector can name, with the values that Qpid JMS shows to applications.
#pragma once

#include "node/gateway/amqp/message.hpp"

#include <list>

namespace boato::gateway::amqp::v1 {

class JmsHeaders {
 public:
  JmsHeaders(const Message& message, std::uint64_t earlier_tries);
  JmsHeaders(const JmsHeaders&) = delete;
  JmsHeaders& operator=(const JmsHeaders&) = delete;

  // They are views of this object.
  [[nodiscard]] const std::vector<Attribute>& attributes() const { return attributes_; }

 private:
  void add_text(std::string_view name, std::string text);

  std::list<std::string> texts_;
  std::vector<Attribute> attributes_;
};

}  // namespace boato::gateway::amqp::v1
