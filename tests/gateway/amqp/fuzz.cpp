// SPDX-License-Identifier: Apache-2.0
// The input is a stream of frames, and also one method and one list of properties.
#include "node/gateway/amqp/codec.hpp"
#include "node/gateway/amqp/routes.hpp"
#include "tests/fuzz/require.hpp"

#include <algorithm>
#include <cstdlib>

namespace {

using namespace boato::gateway::amqp;

constexpr std::size_t frame_max = AMQP_FRAME_MIN_SIZE;

int depth_of(const amqp_field_value_t& value);
int depth_of(const amqp_table_t& table) {
  int inner = 0;
  for (const amqp_table_entry_t& entry : entries_of(table)) inner = std::max(inner, depth_of(entry.value));
  return inner + 1;
}
int depth_of(const amqp_field_value_t& value) {
  if (value.kind != 'A') return value.kind == 'F' ? depth_of(value.value.table) : 0;
  int inner = 0;
  for (int i = 0; i < value.value.array.num_entries; ++i)
    inner = std::max(inner, depth_of(value.value.array.entries[i]));
  return inner + 1;
}

void check_table(const amqp_table_t& table) {
  require(depth_of(table) <= table_depth_max);
  Binding binding;
  for (const amqp_table_entry_t& entry : entries_of(table))
    binding.arguments[copy(entry.key)] = comparable(entry.value);
  require(decode_binding(key_of(binding)).arguments == binding.arguments);
  if (const auto arguments = read_queue_arguments(table))
    require(decode_queue({}, encode(QueueRecord{.arguments = *arguments})).arguments == *arguments);
  else
    require(reply_text(arguments.error()).size() <= short_string_max);
}

void check_method(std::string_view payload) {
  Pool pool;
  const auto method = decode_method(pool, payload);
  switch (method ? method->id : 0) {
    case AMQP_CONNECTION_START_METHOD:
      return check_table(method->as<amqp_connection_start_t>().server_properties);
    case AMQP_CONNECTION_START_OK_METHOD:
      return check_table(method->as<amqp_connection_start_ok_t>().client_properties);
    case AMQP_EXCHANGE_DECLARE_METHOD: return check_table(method->as<amqp_exchange_declare_t>().arguments);
    case AMQP_EXCHANGE_BIND_METHOD: return check_table(method->as<amqp_exchange_bind_t>().arguments);
    case AMQP_EXCHANGE_UNBIND_METHOD: return check_table(method->as<amqp_exchange_unbind_t>().arguments);
    case AMQP_QUEUE_DECLARE_METHOD: return check_table(method->as<amqp_queue_declare_t>().arguments);
    case AMQP_QUEUE_UNBIND_METHOD: return check_table(method->as<amqp_queue_unbind_t>().arguments);
    case AMQP_BASIC_CONSUME_METHOD: return check_table(method->as<amqp_basic_consume_t>().arguments);
    case AMQP_QUEUE_BIND_METHOD: {
      const auto& bind = method->as<amqp_queue_bind_t>();
      const std::string key = copy(bind.routing_key);
      require(topic_matches(key, key) && topic_matches("#", key));
      require(!topic_matches(key, view(bind.queue)) || key.empty() ||
              topic_matches(key + ".#", view(bind.queue)));
      return check_table(bind.arguments);
    }
    default: return;
  }
}

void check_properties(std::string_view encoded) {
  Pool pool;
  const auto properties = decode_properties(pool, encoded);
  if (!properties) return;
  check_table(properties->headers);
  require(decode_properties(pool, encode_properties(*properties)).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input{reinterpret_cast<const char*>(data), size};
  check_method(input);
  check_properties(input);
  for (auto next = read_frame(input, frame_max); next && *next; next = read_frame(input, frame_max)) {
    const Frame& frame = **next;
    std::string again;
    append_frame(again, frame);
    require(again.size() <= frame_max && input.starts_with(again));
    const auto partial = read_frame(input.substr(0, again.size() - 1), frame_max);
    require(partial && !*partial);
    if (frame.type == AMQP_FRAME_METHOD) check_method(frame.payload);
    Pool pool;
    if (const auto header = decode_header(pool, frame.payload)) check_properties(header->encoded);
    input.remove_prefix(again.size());
  }
  return 0;
}
