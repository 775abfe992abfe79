// SPDX-License-Identifier: Apache-2.0
// What all connections of the gateway share.
#pragma once

#include "node/gateway/amqp/queue_admin.hpp"

namespace boato::gateway::amqp {

struct Limits {
  explicit Limits(const Settings& settings)
      : heartbeat_s{static_cast<std::uint16_t>(std::min<std::int64_t>(
            settings.duration("amqp.heartbeat") / std::chrono::seconds{1}, UINT16_MAX))},
        channels_max{static_cast<std::uint16_t>(
            std::clamp<std::uint64_t>(settings.number("amqp.channels_max"), 1, UINT16_MAX))},
        frame_max{static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
            settings.number("amqp.frame_max"), AMQP_FRAME_MIN_SIZE, std::uint64_t{16} << 20))},
        payload_max{settings.number("limits.payload_max")},
        buffered_max{settings.number("gateway.client_bytes_max")},
        held_max{settings.number("gateway.memory_max") / 4} {}

  std::uint16_t heartbeat_s, channels_max;
  std::uint32_t frame_max;
  std::size_t payload_max;
  std::size_t buffered_max;  // of the messages of one queue that wait for one channel
  std::size_t held_max;      // of a connection's unacknowledged messages, and of its incomplete ones
};

struct Broker {
  Broker(Context& given, std::unique_ptr<Table> table) : context{given}, catalog{given, std::move(table)} {}

  Context& context;
  const Limits limits{context.settings};
  Catalog catalog;
  Exchanges exchanges{catalog};
  Queues queues{context, catalog};
  Census census{catalog};
  QueueAdmin admin{context, catalog, queues, exchanges, census};
};

}  // namespace boato::gateway::amqp
