// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/routes.hpp"

#include <algorithm>

namespace boato::gateway::amqp {
namespace {

// A position in a dotted name. The empty name has no words.
struct Words {
  std::string_view rest;
  bool more = !rest.empty();

  std::string_view next() {
    const std::size_t dot = rest.find('.');
    const std::string_view word = rest.substr(0, dot);
    more = dot != std::string_view::npos;
    rest.remove_prefix(more ? dot + 1 : rest.size());
    return word;
  }
};

bool headers_match(const Binding& binding, const amqp_table_t& headers) {
  const auto given = binding.arguments.find("x-match");
  const std::string_view mode = given == binding.arguments.end() ? std::string_view{} : given->second;
  const bool any = mode.starts_with("sany"), with_x = mode.ends_with("-with-x");
  for (const auto& [name, wanted] : binding.arguments) {
    if (name == "x-match" || (name.starts_with("x-") && !with_x)) continue;
    const amqp_field_value_t* header = find_field(headers, name);
    const bool matches = header != nullptr && (wanted == "V" || wanted == comparable(*header));
    if (matches == any) return any;
  }
  return !any;
}

}  // namespace

// After a mismatch only the last '#' takes one more word, so the time is at most quadratic.
bool topic_matches(std::string_view pattern, std::string_view key) {
  Words wanted{pattern}, given{key}, after_hash{{}}, taken_by_hash{{}};
  bool has_hash = false;
  while (wanted.more || given.more) {
    if (wanted.more) {
      const std::string_view word = wanted.next();
      if (word == "#") {
        has_hash = true;
        after_hash = wanted;
        taken_by_hash = given;
        continue;
      }
      if (given.more && (given.next() == word || word == "*")) continue;
    }
    if (!has_hash || !taken_by_hash.more) return false;
    taken_by_hash.next();
    wanted = after_hash;
    given = taken_by_hash;
  }
  return true;
}

void Routes::add(const std::string& key) {
  const Binding binding = decode_binding(key);
  exchanges_[binding.exchange_id][binding.key][key] = binding;
}

void Routes::remove(const std::string& key) {
  const Binding binding = decode_binding(key);
  ByRoutingKey& exchange = exchanges_[binding.exchange_id];
  Bindings& bindings = exchange[binding.key];
  bindings.erase(key);
  if (bindings.empty()) exchange.erase(binding.key);
  if (exchange.empty()) exchanges_.erase(binding.exchange_id);
}

std::vector<const Binding*> Routes::match(const ExchangeRecord& exchange, std::string_view routing_key,
                                          const amqp_table_t& headers) const {
  std::vector<const Binding*> found;
  const auto bound = exchanges_.find(exchange.id);
  if (bound == exchanges_.end()) return found;
  auto [at, end] = exchange.type == ExchangeType::direct
                       ? bound->second.equal_range(routing_key)
                       : std::pair{bound->second.begin(), bound->second.end()};
  for (; at != end; ++at) {
    if (exchange.type == ExchangeType::topic && !topic_matches(at->first, routing_key)) continue;
    for (const auto& [key, binding] : at->second)
      if (exchange.type != ExchangeType::headers || headers_match(binding, headers))
        found.push_back(&binding);
  }
  return found;
}

std::vector<const Binding*> Routes::of_exchange(std::uint64_t id) const {
  return match({id, ExchangeType::fanout}, {}, {});
}

std::vector<const Binding*> Routes::all() const {
  std::vector<const Binding*> found;
  for (const auto& [id, bindings] : exchanges_) std::ranges::copy(of_exchange(id), std::back_inserter(found));
  return found;
}

}  // namespace boato::gateway::amqp
