// SPDX-License-Identifier: Apache-2.0
// The entries of the table "boato/amqp/state". The first letter of a key is its kind. Numbers are big-endian,
// and strings have a 32-bit length. A reader ignores what follows the fields that it knows.
#pragma once

#include "node/gateway/amqp/codec.hpp"

#include <map>

namespace boato::gateway::amqp {

// "x" NAME, "q" NAME and "i" NAME. The last one marks a queue that was created only as a dead-letter target.
constexpr char exchange_kind = 'x', queue_kind = 'q', implied_kind = 'i';
// "b" and the binding, without a value; "c", the queue's name and a peer ID.
constexpr char binding_kind = 'b', consumers_kind = 'c';
// "e" and a binding between exchanges. "u" NAME is written when a queue with x-expires is used. "d" and the
// name of a boato queue has the record of a deleted queue whose dead letters may still be on their way.
constexpr char exchange_binding_kind = 'e', use_kind = 'u', deleted_kind = 'd';

// One run of one gateway.
struct Owner {
  PeerId peer{};
  std::uint64_t run = 0;
  bool operator==(const Owner&) const = default;
};

enum class ExchangeType : std::uint8_t { direct, fanout, topic, headers };

struct ExchangeRecord {
  std::uint64_t id = 0;  // random; bindings refer to it, so they do not pass to a later exchange of this name
  ExchangeType type{};
  bool durable = false, auto_delete = false, internal = false;
  std::optional<std::string> alternate{};  // not scoped
};

struct QueueArguments {
  std::optional<std::uint64_t> ttl_ms{}, max_length{}, delivery_limit{};
  std::optional<std::string> dead_exchange{}, dead_key{};  // not scoped
  std::optional<std::uint64_t> expires_ms{}, max_bytes{}, max_priority{};
  bool drops_head = false, single_consumer = false;

  // The queue that the default exchange gives the dead letters to. Empty if they take another way.
  [[nodiscard]] std::string dead_queue() const { return dead_exchange == "" ? dead_key.value_or("") : ""; }
  // A limit is 0, so a message with so many bytes can only go straight to a consumer.
  [[nodiscard]] bool has_no_room_for(std::size_t body) const {
    return max_length == 0U || (max_bytes == 0U && body > 0);
  }
  // Its dead letters are routed by the keys of their publication.
  [[nodiscard]] bool keeps_keys() const { return dead_exchange && !dead_key; }
  // A gateway of release 0.2.0 refuses them.
  [[nodiscard]] bool are_newer() const {
    return max_length == 0U || expires_ms || max_bytes || max_priority || single_consumer ||
           (dead_exchange && dead_queue().empty());
  }
  bool operator==(const QueueArguments&) const = default;
};

struct QueueRecord {
  std::string name{};
  std::uint64_t id = 0;  // random; 0: a native queue without an entry
  bool durable = false, auto_delete = false;
  QueueArguments arguments{};
  std::optional<Owner> owner{};    // of a local queue, which is in the memory of one gateway
  std::uint64_t exclusive_to = 0;  // a connection of the owner; 0: none
  bool counts_deliveries = false;  // redeliveries have the header x-delivery-count
  bool routes_dead = false;        // its dead letters pass through dead_letters_queue
  bool is_older = false;           // a gateway of release 0.2.0 has declared it, or was running then
};

constexpr std::string_view dead_letters_queue = "amq.dead-letters";

struct Binding {
  std::uint64_t exchange_id = 0, queue_id = 0;
  std::string exchange{}, queue{}, key{};
  std::map<std::string, std::string> arguments{};  // the values are comparable()
  bool to_exchange = false;                        // `queue` and `queue_id` are those of an exchange
};

// The consumers of one queue at one gateway.
struct ConsumersRecord {
  Owner owner{};
  std::uint32_t count = 0;
  bool exclusive = false;
  std::int64_t lowest = 0;              // priority
  std::optional<std::int64_t> claim{};  // consumers with a lower priority must wait
  bool asks_in_batches = false;         // a consumer has more credit than the queue knows
};

[[nodiscard]] std::string encode(const ExchangeRecord& exchange);
[[nodiscard]] std::string encode(const QueueRecord& queue);
[[nodiscard]] std::string encode(const ConsumersRecord& consumers);
[[nodiscard]] std::string key_of(const Binding& binding);
[[nodiscard]] std::string consumers_prefix(std::string_view queue);

[[nodiscard]] ExchangeRecord decode_exchange(std::string_view value);
[[nodiscard]] QueueRecord decode_queue(std::string_view name, std::string_view value);
[[nodiscard]] ConsumersRecord decode_consumers(std::string_view value);
[[nodiscard]] std::string queue_of_consumers(std::string_view key);
[[nodiscard]] Binding decode_binding(std::string_view key);

[[nodiscard]] Outcome<ExchangeRecord> read_exchange(const amqp_exchange_declare_t& declare);
[[nodiscard]] Outcome<QueueArguments> read_queue_arguments(const amqp_table_t& table);
[[nodiscard]] bool counts_deliveries(const amqp_table_t& arguments);
// Times to live are cut to ten years.
[[nodiscard]] Duration ttl_from_ms(std::uint64_t milliseconds);

}  // namespace boato::gateway::amqp
