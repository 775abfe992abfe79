// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/census.hpp"

#include "node/gateway/common/fields.hpp"

namespace boato::gateway::amqp {

Census::Others Census::others(const std::string& queue) const {
  Others sum;
  catalog_.table().each(consumers_prefix(queue), [&](const std::string&, const TableEntry& entry) {
    const ConsumersRecord record = decode_consumers(entry.value);
    if (record.owner == catalog_.self() || !catalog_.is_live(record.owner)) return;
    sum.count += record.count;
    sum.exclusive |= record.exclusive;
  });
  return sum;
}

std::uint64_t Census::count(const std::string& queue) const {
  const auto local = locals_.find(queue);
  return others(queue).count + (local == locals_.end() ? 0 : local->second.count);
}

// The table orders the writes, so of two rivals at least the later one sees the other.
void Census::add(const QueueRecord& queue, bool exclusive, const Reply<>& reply) {
  const Refusal taken{AMQP_ACCESS_REFUSED, named("queue", queue.name) + " is in exclusive use"};
  Local& local = locals_[queue.name];
  if (local.count > 0 && (exclusive || local.exclusive)) return reply(taken);
  ++local.count;
  local.exclusive = exclusive;
  local.shared = !queue.owner;
  // The table already keeps rivals out, and the next sweep corrects the count.
  constexpr std::uint32_t exact_count_max = 16;
  if (local.count > exact_count_max && !local.writing) return reply({});
  publish(queue.name, [=, this](const Outcome<>& written) {
    const Others rivals = others(queue.name);
    if (written && !rivals.exclusive && !(exclusive && rivals.count > 0)) return reply({});
    remove(queue, [=] { reply(written ? taken : written.error()); });
  });
}

void Census::remove(const QueueRecord& queue, const std::function<void()>& done) {
  --locals_[queue.name].count;
  publish(queue.name, [done](const Outcome<>&) { done(); });
}

TableChange Census::change_for(const std::string& queue, const Local& local) const {
  TableChange change{consumers_prefix(queue) + to_text(catalog_.self().peer)};
  if (local.count > 0) change.value = encode(ConsumersRecord{catalog_.self(), local.count, local.exclusive});
  return change;
}

void Census::publish(const std::string& queue, const Reply<>& reply) {
  Local& local = locals_[queue];
  if (!local.shared) return reply({});
  local.waiting.push_back(reply);
  if (!local.writing) write(queue);
}

void Census::write(const std::string& queue) {
  Local& local = locals_[queue];
  local.writing = true;
  const auto done = [this, queue,
                     waiting = std::exchange(local.waiting, {})](const Result<std::uint64_t>& written) {
    for (const Reply<>& reply : waiting) reply(written ? Outcome<>{} : refusal_for(written.error()));
    Local& now = locals_[queue];
    now.writing = false;
    if (!now.waiting.empty()) write(queue);
  };
  catalog_.table().write({change_for(queue, local)}, done);
}

void Census::sweep(const std::function<void(const std::string&)>& on_erased) {
  Table& table = catalog_.table();
  for (auto at = locals_.begin(); at != locals_.end();) {
    const auto& [queue, local] = *at;
    if (!local.writing && local.shared) {
      const TableChange wanted = change_for(queue, local);
      const TableEntry* entry = table.find(wanted.key);
      if (entry ? entry->value != wanted.value : wanted.value.has_value()) write(queue);
    }
    at = local.count == 0 && !local.writing ? locals_.erase(at) : std::next(at);
  }
  table.each(std::string(1, consumers_kind), [&](const std::string& key, const TableEntry& entry) {
    if (!catalog_.is_gone(decode_consumers(entry.value).owner)) return;
    const std::string queue{FieldReader{std::string_view{key}.substr(1)}.field()};
    table.write({catalog_.erasure(key)}, [on_erased, queue](const Result<std::uint64_t>& erased) {
      if (erased) on_erased(queue);
    });
  });
}

}  // namespace boato::gateway::amqp
