// SPDX-License-Identifier: Apache-2.0
// Turns messages of AMQP 1.0 into those that the queues hold, which have the fields of AMQP 0-9-1, and back.
// Two headers keep what those fields cannot. "x-amqp-1.0" has the encoded annotations and properties.
// "x-amqp-1.0-body" says that the body is the value of a "string", of a "binary", or "encoded" sections.
#pragma once

#include "node/gateway/amqp/message.hpp"

#include <proton/message.h>

#include <memory>

namespace boato::gateway::amqp::v1 {

using ProtonMessage = std::unique_ptr<pn_message_t, decltype(&pn_message_free)>;

struct Converted {
  Message message;  // without an exchange and a routing key
  std::string to, subject, user;
  bool is_for_topic = false, asks_for_delay = false;  // by its annotations
};

[[nodiscard]] Outcome<Converted> read_message(std::string_view encoded);
// All sections before the body.
[[nodiscard]] ProtonMessage metadata_of(const Message& message, std::uint64_t earlier_tries);
[[nodiscard]] std::string uuid_text(const pn_uuid_t& uuid);
[[nodiscard]] std::string write_message(const Message& message, std::uint64_t earlier_tries);

}  // namespace boato::gateway::amqp::v1
