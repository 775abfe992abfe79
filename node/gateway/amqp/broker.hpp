// SPDX-License-Identifier: Apache-2.0
// What all connections of the gateway share.
#pragma once

#include "node/gateway/amqp/dead_letters.hpp"
#include "node/gateway/amqp/memory.hpp"
#include "node/gateway/amqp/queue_admin.hpp"
#include "node/gateway/amqp/warnings.hpp"

namespace boato::gateway::amqp {

struct Limits {
  explicit Limits(const Settings& settings)
      : heartbeat_s{static_cast<std::uint16_t>(std::min<std::int64_t>(
            settings.duration("amqp.heartbeat") / std::chrono::seconds{1}, UINT16_MAX))},
        channels_max{static_cast<std::uint16_t>(
            std::clamp<std::uint64_t>(settings.number("amqp.channels_max"), 1, UINT16_MAX))},
        frame_max{static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
            settings.number("amqp.frame_max"), AMQP_FRAME_MIN_SIZE, std::uint64_t{16} << 20))},
        body_max{std::min<std::size_t>(settings.number("amqp.body_max"), std::size_t{16} << 20)},
        older_body_max{settings.number("limits.payload_max")},
        buffered_max{settings.number("gateway.client_bytes_max")},
        held_max{settings.number("gateway.memory_max") / 4} {}

  std::uint16_t heartbeat_s, channels_max;
  std::uint32_t frame_max;
  std::size_t body_max, older_body_max;  // the second holds while a gateway of release 0.2.0 runs
  std::size_t buffered_max;              // of the messages of one queue that wait for one channel
  std::size_t held_max;  // of a connection's incomplete messages, and of those that wait for one consumer
};

struct Broker {
  Broker(Context& given, std::unique_ptr<Table> table) : context{given}, catalog{given, std::move(table)} {}

  [[nodiscard]] std::size_t body_max() {
    return catalog.releases().has_older() ? limits.older_body_max : limits.body_max;
  }
  [[nodiscard]] std::shared_ptr<Poster> make_poster(Poster::Owner owner) {
    return std::make_shared<Poster>(context.loop, catalog, queues, std::move(owner));
  }
  [[nodiscard]] Ranking::Priority effective_priority(const QueueRecord& queue, Ranking::Priority asked) {
    if (!queue.arguments.single_consumer || asked == 0) return asked;
    warnings.ignored("consumer priorities in a queue with x-single-active-consumer");
    return 0;
  }

  Context& context;
  const Limits limits{context.settings};
  MemoryBudget memory{context.settings.number("gateway.memory_max")};
  Warnings warnings{context.log};
  Catalog catalog;
  Exchanges exchanges{catalog};
  Queues queues{context, catalog};
  DeadLetters dead_letters{context, catalog, queues};
  Census census{catalog};
  QueueAdmin admin{context, catalog, queues, exchanges, census};
};

}  // namespace boato::gateway::amqp
