// SPDX-License-Identifier: Apache-2.0
// The properties by which a publisher addresses a message in RabbitMQ: CC, BCC and direct reply-to.
#pragma once

#include "node/gateway/amqp/codec.hpp"

#include <vector>

namespace boato::gateway::amqp {

constexpr std::string_view direct_reply_queue = "amq.rabbitmq.reply-to";

struct Addressing {
  std::vector<std::string> further_keys;  // of the headers CC and BCC
  std::string properties;                 // encoded, without BCC and with the real name of the reply queue
};

// `reply_queue` is empty if the channel has no consumer of direct replies.
[[nodiscard]] Outcome<Addressing> read_addressing(const ContentHeader& header, std::string_view reply_queue);

}  // namespace boato::gateway::amqp
