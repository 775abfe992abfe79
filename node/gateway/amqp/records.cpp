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
  if (name == "x-max-length") return number(arguments.max_length, 1);
  if (name == "x-delivery-limit") return number(arguments.delivery_limit, 0);
  if (name == "x-overflow") return need(text == "reject-publish", "can only be 'reject-publish'");
  if (name == "x-queue-type")
    return need(text == "classic" || text == "quorum", "must be 'classic' or 'quorum'");
  if (name == "x-dead-letter-exchange")
    return need(text && text->empty(), "can only be '', the default exchange");
  if (name == "x-max-priority") return Refusal{AMQP_NOT_IMPLEMENTED, "priority queues are not offered"};
  if (name == "x-single-active-consumer")
    return need(value.kind == 't' && value.value.boolean == 0, "is not offered");
  if (name == "x-expires" || name == "x-max-length-bytes") return need(false, "is not offered");
  // The others are hints for RabbitMQ's own storage, or mean nothing to it either.
  if (name != "x-dead-letter-routing-key") return {};
  arguments.dead_letter = text.value_or("");
  return need(!arguments.dead_letter.empty() && arguments.dead_letter.size() <= short_string_max,
              "must name a queue");
}

}  // namespace

std::string encode(const ExchangeRecord& exchange) {
  std::string out;
  put_number(out, exchange.id);
  put_number(out, static_cast<std::uint8_t>(exchange.type));
  for (const bool flag : {exchange.durable, exchange.auto_delete, exchange.internal}) put_flag(out, flag);
  return out;
}

ExchangeRecord decode_exchange(std::string_view value) {
  FieldReader reader{value};
  return {reader.be<std::uint64_t>(), static_cast<ExchangeType>(reader.be<std::uint8_t>()), read_flag(reader),
          read_flag(reader), read_flag(reader)};
}

std::string encode(const QueueRecord& queue) {
  std::string out;
  put_number(out, queue.id);
  put_flag(out, queue.durable);
  put_flag(out, queue.auto_delete);
  for (const auto& limit :
       {queue.arguments.ttl_ms, queue.arguments.max_length, queue.arguments.delivery_limit}) {
    put_flag(out, limit.has_value());
    if (limit) put_number(out, *limit);
  }
  put_field(out, queue.arguments.dead_letter);
  put_flag(out, queue.owner.has_value());
  if (queue.owner) put_owner(out, *queue.owner);
  put_number(out, queue.exclusive_to);
  return out;
}

QueueRecord decode_queue(std::string_view name, std::string_view value) {
  FieldReader reader{value};
  QueueRecord queue{std::string{name}, reader.be<std::uint64_t>(), read_flag(reader), read_flag(reader)};
  for (auto* limit : {&queue.arguments.ttl_ms, &queue.arguments.max_length, &queue.arguments.delivery_limit})
    if (read_flag(reader)) *limit = reader.be<std::uint64_t>();
  queue.arguments.dead_letter = reader.field();
  if (read_flag(reader)) queue.owner = read_owner(reader);
  queue.exclusive_to = reader.be<std::uint64_t>();
  return queue;
}

std::string encode(const ConsumersRecord& consumers) {
  std::string out;
  put_owner(out, consumers.owner);
  put_number(out, consumers.count);
  put_flag(out, consumers.exclusive);
  return out;
}

ConsumersRecord decode_consumers(std::string_view value) {
  FieldReader reader{value};
  return {read_owner(reader), reader.be<std::uint32_t>(), read_flag(reader)};
}

std::string consumers_prefix(std::string_view queue) {
  std::string out(1, consumers_kind);
  put_field(out, queue);
  return out;
}

std::string key_of(const Binding& binding) {
  std::string out(1, binding_kind);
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
  return binding;
}

Outcome<ExchangeRecord> read_exchange(const amqp_exchange_declare_t& declare) {
  constexpr std::array<std::string_view, 4> types{"direct", "fanout", "topic", "headers"};
  const auto* type = std::ranges::find(types, view(declare.type));
  if (type == types.end())
    return Refusal{AMQP_COMMAND_INVALID, named("unknown exchange type", view(declare.type))};
  if (find_field(declare.arguments, "alternate-exchange") != nullptr)
    return Refusal{AMQP_PRECONDITION_FAILED, "the exchange argument 'alternate-exchange' is not offered"};
  return ExchangeRecord{0, static_cast<ExchangeType>(type - types.begin()), declare.durable != 0,
                        declare.auto_delete != 0, declare.internal != 0};
}

Outcome<QueueArguments> read_queue_arguments(const amqp_table_t& table) {
  QueueArguments arguments;
  for (const auto& [name, value] : entries_of(table))
    if (const auto read = read_argument(view(name), value, arguments); !read) return read.error();
  if (arguments.dead_letter.empty() != (find_field(table, "x-dead-letter-exchange") == nullptr))
    return Refusal{AMQP_PRECONDITION_FAILED,
                   "dead letters need both x-dead-letter-exchange '' and x-dead-letter-routing-key"};
  return arguments;
}

Duration ttl_from_ms(std::uint64_t milliseconds) {
  constexpr std::uint64_t ten_years = std::uint64_t{3650} * 86400 * 1000;
  return std::chrono::milliseconds{static_cast<std::int64_t>(std::min(milliseconds, ten_years))};
}

}  // namespace boato::gateway::amqp
