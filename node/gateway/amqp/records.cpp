// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/records.hpp"

#include "node/gateway/common/fields.hpp"

#include <algorithm>
#include <array>

namespace boato::gateway::amqp {
namespace {

void put_flag(std::string& out, bool flag) { out.push_back(flag ? '\1' : '\0'); }
bool read_flag(FieldReader& reader) { return reader.be<std::uint8_t>() != 0; }

void put_owner(std::string& out, const Owner& owner) {
  for (const std::uint8_t byte : owner.peer.raw) put_number(out, byte);
  put_number(out, owner.run);
}

Owner read_owner(FieldReader& reader) {
  Owner owner;
  for (std::uint8_t& byte : owner.peer.raw) byte = reader.be<std::uint8_t>();
  owner.run = reader.be<std::uint64_t>();
  return owner;
}

Outcome<> read_argument(std::string_view name, const amqp_field_value_t& value, QueueArguments& arguments) {
  const auto need = [&](bool valid, std::string_view what) -> Outcome<> {
    if (valid) return {};
    return Refusal{AMQP_PRECONDITION_FAILED, named("the queue argument", name).append(" ").append(what)};
  };
  const auto number = [&](std::optional<std::uint64_t>& into, std::int64_t least) {
    const std::int64_t given = integer_of(value).value_or(-1);
    into = static_cast<std::uint64_t>(given);
    return need(given >= least, "must be an integer of at least " + std::to_string(least));
  };
  const std::optional<std::string_view> text = string_of(value);
  if (name == "x-message-ttl") return number(arguments.ttl_ms, 0);
  if (name == "x-max-length") return number(arguments.max_length, 0);
  if (name == "x-delivery-limit") return number(arguments.delivery_limit, 0);
  if (name == "x-expires") return number(arguments.expires_ms, 1);
  if (name == "x-max-length-bytes") return number(arguments.max_bytes, 0);
  if (name == "x-max-priority") {
    if (!number(arguments.max_priority, 0) || arguments.max_priority > UINT8_MAX)
      return need(false, "must be from 0 to 255");
    if (arguments.max_priority == 0U) arguments.max_priority.reset();
  }
  if (name == "x-overflow")
    return need(text == "drop-head" || text == "reject-publish", "must be 'drop-head' or 'reject-publish'");
  if (name == "x-queue-type")
    return need(text == "classic" || text == "quorum", "must be 'classic' or 'quorum'");
  if (name == "x-single-active-consumer") {
    arguments.single_consumer = value.kind == 't' && value.value.boolean != 0;
    return need(value.kind == 't', "must be true or false");
  }
  // Warnings::check_arguments reports the others.
  if (name != "x-dead-letter-exchange" && name != "x-dead-letter-routing-key") return {};
  (name == "x-dead-letter-exchange" ? arguments.dead_exchange : arguments.dead_key) = text.value_or("");
  return need(text && text->size() <= short_string_max, "must be a string of at most 255 bytes");
}

void put_text(std::string& out, const std::optional<std::string>& text) {
  put_flag(out, text.has_value());
  if (text) put_field(out, *text);
}

std::optional<std::string> read_text(FieldReader& reader) {
  return read_flag(reader) ? std::optional<std::string>{reader.field()} : std::nullopt;
}

void put_limits(std::string& out, std::initializer_list<std::optional<std::uint64_t>> limits) {
  for (const auto& limit : limits) {
    put_flag(out, limit.has_value());
    if (limit) put_number(out, *limit);
  }
}

void read_limits(FieldReader& reader, std::initializer_list<std::optional<std::uint64_t>*> limits) {
  for (auto* limit : limits)
    if (read_flag(reader)) *limit = reader.be<std::uint64_t>();
}

}  // namespace

std::string encode(const ExchangeRecord& exchange) {
  std::string out;
  put_number(out, exchange.id);
  put_number(out, static_cast<std::uint8_t>(exchange.type));
  for (const bool flag : {exchange.durable, exchange.auto_delete, exchange.internal}) put_flag(out, flag);
  put_text(out, exchange.alternate);
  return out;
}

ExchangeRecord decode_exchange(std::string_view value) {
  FieldReader reader{value};
  return {reader.be<std::uint64_t>(), static_cast<ExchangeType>(reader.be<std::uint8_t>()),
          read_flag(reader),          read_flag(reader),
          read_flag(reader),          read_text(reader)};
}

std::string encode(const QueueRecord& queue) {
  std::string out;
  put_number(out, queue.id);
  put_flag(out, queue.durable);
  put_flag(out, queue.auto_delete);
  const QueueArguments& arguments = queue.arguments;
  put_limits(out, {arguments.ttl_ms, arguments.max_length, arguments.delivery_limit});
  put_field(out, arguments.dead_queue());
  put_flag(out, queue.owner.has_value());
  if (queue.owner) put_owner(out, *queue.owner);
  put_number(out, queue.exclusive_to);
  if (queue.is_older) return out;
  put_text(out, arguments.dead_exchange);
  put_text(out, arguments.dead_key);
  put_limits(out, {arguments.expires_ms, arguments.max_bytes, arguments.max_priority});
  for (const bool flag :
       {arguments.drops_head, arguments.single_consumer, queue.counts_deliveries, queue.routes_dead})
    put_flag(out, flag);
  return out;
}

QueueRecord decode_queue(std::string_view name, std::string_view value) {
  FieldReader reader{value};
  QueueRecord queue{std::string{name}, reader.be<std::uint64_t>(), read_flag(reader), read_flag(reader)};
  QueueArguments& arguments = queue.arguments;
  read_limits(reader, {&arguments.ttl_ms, &arguments.max_length, &arguments.delivery_limit});
  if (const std::string_view dead_queue = reader.field(); !dead_queue.empty()) {
    arguments.dead_exchange.emplace();
    arguments.dead_key = dead_queue;
  }
  if (read_flag(reader)) queue.owner = read_owner(reader);
  queue.exclusive_to = reader.be<std::uint64_t>();
  queue.is_older = reader.rest().empty();
  if (queue.is_older) return queue;
  arguments.dead_exchange = read_text(reader);
  arguments.dead_key = read_text(reader);
  read_limits(reader, {&arguments.expires_ms, &arguments.max_bytes, &arguments.max_priority});
  for (bool* flag :
       {&arguments.drops_head, &arguments.single_consumer, &queue.counts_deliveries, &queue.routes_dead})
    *flag = read_flag(reader);
  return queue;
}

std::string encode(const ConsumersRecord& consumers) {
  std::string out;
  put_owner(out, consumers.owner);
  put_number(out, consumers.count);
  put_flag(out, consumers.exclusive);
  put_number(out, consumers.lowest);
  put_flag(out, consumers.claim.has_value());
  if (consumers.claim) put_number(out, *consumers.claim);
  put_flag(out, consumers.asks_in_batches);
  return out;
}

ConsumersRecord decode_consumers(std::string_view value) {
  FieldReader reader{value};
  return {read_owner(reader),
          reader.be<std::uint32_t>(),
          read_flag(reader),
          reader.be<std::int64_t>(),
          read_flag(reader) ? std::optional{reader.be<std::int64_t>()} : std::nullopt,
          read_flag(reader)};
}

std::string consumers_prefix(std::string_view queue) {
  std::string out(1, consumers_kind);
  put_field(out, queue);
  return out;
}

std::string queue_of_consumers(std::string_view key) {
  return std::string{FieldReader{key.substr(1)}.field()};
}

std::string key_of(const Binding& binding) {
  std::string out(1, binding.to_exchange ? exchange_binding_kind : binding_kind);
  put_number(out, binding.exchange_id);
  put_number(out, binding.queue_id);
  for (const std::string* text : {&binding.exchange, &binding.queue, &binding.key}) put_field(out, *text);
  put_number(out, static_cast<std::uint32_t>(binding.arguments.size()));
  for (const auto& [name, value] : binding.arguments) {
    put_field(out, name);
    put_field(out, value);
  }
  return out;
}

Binding decode_binding(std::string_view key) {
  FieldReader reader{key};
  reader.bytes(1);
  Binding binding{reader.be<std::uint64_t>(), reader.be<std::uint64_t>()};
  for (std::string* text : {&binding.exchange, &binding.queue, &binding.key}) *text = reader.field();
  for (auto left = reader.be<std::uint32_t>(); left > 0 && reader.ok(); --left) {
    const std::string_view name = reader.field();
    binding.arguments.emplace(name, reader.field());
  }
  binding.to_exchange = key.starts_with(exchange_binding_kind);
  return binding;
}

Outcome<ExchangeRecord> read_exchange(const amqp_exchange_declare_t& declare) {
  constexpr std::array<std::string_view, 4> types{"direct", "fanout", "topic", "headers"};
  const auto* type = std::ranges::find(types, view(declare.type));
  if (type == types.end())
    return Refusal{AMQP_COMMAND_INVALID, named("unknown exchange type", view(declare.type))};
  ExchangeRecord exchange{0, static_cast<ExchangeType>(type - types.begin()), declare.durable != 0,
                          declare.auto_delete != 0, declare.internal != 0};
  if (const amqp_field_value_t* alternate = find_field(declare.arguments, "alternate-exchange")) {
    exchange.alternate = string_of(*alternate);
    if (!exchange.alternate)
      return Refusal{AMQP_PRECONDITION_FAILED, "the exchange argument 'alternate-exchange' must be a string"};
  }
  return exchange;
}

Outcome<QueueArguments> read_queue_arguments(const amqp_table_t& table) {
  QueueArguments arguments;
  for (const auto& [name, value] : entries_of(table))
    if (const auto read = read_argument(view(name), value, arguments); !read) return read.error();
  if (arguments.dead_key && !arguments.dead_exchange)
    return Refusal{AMQP_PRECONDITION_FAILED, "x-dead-letter-routing-key needs x-dead-letter-exchange"};
  const amqp_field_value_t* overflow = find_field(table, "x-overflow");
  arguments.drops_head = (arguments.max_length || arguments.max_bytes) &&
                         (overflow == nullptr || string_of(*overflow) == "drop-head");
  return arguments;
}

bool counts_deliveries(const amqp_table_t& arguments) {
  const amqp_field_value_t* type = find_field(arguments, "x-queue-type");
  return (type != nullptr && string_of(*type) == "quorum") ||
         find_field(arguments, "x-delivery-limit") != nullptr;
}

Duration ttl_from_ms(std::uint64_t milliseconds) {
  constexpr std::uint64_t ten_years = std::uint64_t{3650} * 86400 * 1000;
  return std::chrono::milliseconds{static_cast<std::int64_t>(std::min(milliseconds, ten_years))};
}

}  // namespace boato::gateway::amqp
