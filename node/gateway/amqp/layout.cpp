// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/layout.hpp"

#include <algorithm>

namespace boato::gateway::amqp {

void Layout::apply(const std::string& key, const std::string* value) {
  if (key.starts_with(binding_kind) || key.starts_with(exchange_binding_kind))
    return value ? routes_.add(key) : routes_.remove(key);
  if (key.starts_with(exchange_kind)) {
    exchanges_.erase(key.substr(1));
    if (value) exchanges_.emplace(key.substr(1), decode_exchange(*value));
  } else if (key.starts_with(queue_kind)) {
    const std::string name = key.substr(1), native = native_name(name);
    queues_.erase(name);
    renamed_.erase(native);
    if (value) queues_.emplace(name, decode_queue(name, *value));
    if (value && native != name) renamed_.emplace(native, name);
  }
}

// The predeclared exchanges have the same IDs in all hosts.
const ExchangeRecord* Layout::exchange(std::string_view name) const {
  static const std::map<std::string_view, ExchangeRecord> predeclared{
      {"amq.direct", {1, ExchangeType::direct, true}}, {"amq.fanout", {2, ExchangeType::fanout, true}},
      {"amq.topic", {3, ExchangeType::topic, true}},   {"amq.headers", {4, ExchangeType::headers, true}},
      {"amq.match", {5, ExchangeType::headers, true}}, {jms_exchange, {6, ExchangeType::topic, true}}};
  if (const auto at = exchanges_.find(name); at != exchanges_.end()) return &at->second;
  const auto at = predeclared.find(visible(name));
  return at == predeclared.end() ? nullptr : &at->second;
}

const QueueRecord* Layout::queue(std::string_view name) const {
  const auto at = queues_.find(name);
  return at == queues_.end() ? nullptr : &at->second;
}

const QueueRecord* Layout::queue_of_native(std::string_view native) const {
  const auto at = renamed_.find(native);
  return queue(at == renamed_.end() ? native : at->second);
}

bool Layout::is_current(const Binding& binding) const {
  const auto has_id = [](const auto* record, std::uint64_t id) {
    return record != nullptr && record->id == id;
  };
  return has_id(exchange(binding.exchange), binding.exchange_id) &&
         (binding.to_exchange ? has_id(exchange(binding.queue), binding.queue_id)
                              : has_id(queue(binding.queue), binding.queue_id));
}

std::vector<std::string> Layout::reach(const std::string& first, std::span<const std::string_view> keys,
                                       std::string_view properties) const {
  std::vector<std::string> found, visited{first};
  const auto visit = [&](const std::string& name) {
    if (std::ranges::count(visited, name) == 0) visited.push_back(name);
  };
  Pool pool;
  for (std::size_t index = 0; index < visited.size(); ++index) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the vector grows below
    const std::string name = visited[index];
    const ExchangeRecord* source = exchange(name);
    if (source == nullptr) continue;
    const amqp_table_t headers =
        source->type == ExchangeType::headers
            ? decode_properties(pool, properties).value_or(amqp_basic_properties_t{}).headers
            : amqp_table_t{};
    bool has_match = false;
    for (const std::string_view key : keys) {
      for (const Binding* binding : routes_.match(*source, key, headers)) {
        if (binding->exchange != name || !is_current(*binding)) continue;
        has_match = true;
        binding->to_exchange ? visit(binding->queue) : found.push_back(binding->queue);
      }
    }
    if (!has_match && source->alternate) visit(VirtualHost::of(name).scoped(*source->alternate));
  }
  return found;
}

}  // namespace boato::gateway::amqp
