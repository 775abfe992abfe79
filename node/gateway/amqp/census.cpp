// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/census.hpp"

namespace boato::gateway::amqp {

bool has_batch_consumer(Catalog& catalog, const std::string& queue) {
  bool found = false;
  catalog.table().each(consumers_prefix(queue), [&](const std::string&, const TableEntry& entry) {
    found = found || decode_consumers(entry.value).asks_in_batches;
  });
  return found;
}

Census::Census(Catalog& catalog) : catalog_{catalog} {
  catalog_.table().watch([this](const std::string& key, const TableEntry*) {
    if (key.starts_with(consumers_kind)) read_claims(queue_of_consumers(key));
  });
}

void Census::read_claims(const std::string& queue) {
  const auto local = locals_.find(queue);
  if (local == locals_.end()) return;
  const Others rivals = others(queue);
  local->second.ranking->set_others(rivals.lowest, rivals.claim);
}

Census::Others Census::others(const std::string& queue) const {
  Others sum;
  catalog_.table().each(consumers_prefix(queue), [&](const std::string&, const TableEntry& entry) {
    const ConsumersRecord record = decode_consumers(entry.value);
    if (record.owner == catalog_.self() || !catalog_.is_live(record.owner)) return;
    sum.count += record.count;
    sum.exclusive |= record.exclusive;
    sum.lowest = std::min(sum.lowest, record.lowest);
    sum.claim = std::max(sum.claim, record.claim.value_or(INT64_MIN));
  });
  return sum;
}

std::uint64_t Census::count(const std::string& queue) const {
  const auto local = locals_.find(queue);
  return others(queue).count + (local == locals_.end() ? 0 : local->second.count);
}

// The table orders the writes, so of two rivals at least the later one sees the other.
void Census::add(const QueueRecord& queue, const Entrant& consumer, const Reply<>& reply) {
  const bool exclusive = consumer.exclusive;
  const Refusal taken{AMQP_ACCESS_REFUSED, named("queue", queue.name) + " is in exclusive use"};
  Local& local = locals_[queue.name];
  if (local.count > 0 && (exclusive || local.exclusive)) return reply(taken);
  local.asks_in_batches = consumer.asks_in_batches || (local.count > 0 && local.asks_in_batches);
  ++local.count;
  local.exclusive = exclusive;
  local.shared = !queue.owner;
  // The table already keeps rivals out, and the next sweep corrects the count.
  constexpr std::uint32_t exact_count_max = 16;
  if (local.count > exact_count_max && !local.writing && consumer.priority == 0) return reply({});
  // It stands for the consumer until that has a feed.
  const auto stand_in = std::make_shared<Ranking::Standing>(
      Ranking::Standing{consumer.priority, consumer.priority, consumer.priority});
  local.ranking->on_claim = nullptr;
  local.ranking->report(stand_in.get(), *stand_in, [] {});
  read_claims(queue.name);
  local.ranking->on_claim = [this, name = queue.name] {
    const auto at = locals_.find(name);
    if (at == locals_.end()) return;
    at->second.is_stale = true;
    if (!at->second.writing) write(name);
  };
  publish(queue.name, [=, this, ranks = local.ranking](const Outcome<>& written) {
    const Others rivals = others(queue.name);
    const bool admitted = written && !rivals.exclusive && !(exclusive && rivals.count > 0);
    if (admitted) reply({});
    ranks->leave(stand_in.get());
    if (!admitted) remove(queue, [=] { reply(written ? taken : written.error()); });
  });
}

void Census::remove(const QueueRecord& queue, const std::function<void()>& done) {
  --locals_[queue.name].count;
  publish(queue.name, [done](const Outcome<>&) { done(); });
}

TableChange Census::change_for(const std::string& queue, const Local& local) const {
  TableChange change{consumers_prefix(queue) + to_text(catalog_.self().peer)};
  if (local.count > 0)
    change.value =
        encode(ConsumersRecord{catalog_.self(), local.count, local.exclusive, local.ranking->lowest(),
                               local.ranking->claim(), local.asks_in_batches});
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
  local.is_stale = false;
  // A new consumer is answered when those with a lower priority wait.
  const bool is_for_all = !local.waiting.empty() && local.ranking->outranks_others();
  const auto done = [this, queue,
                     waiting = std::exchange(local.waiting, {})](const Result<std::uint64_t>& written) {
    for (const Reply<>& reply : waiting) reply(written ? Outcome<>{} : refusal_for(written.error()));
    Local& now = locals_[queue];
    now.writing = false;
    if (!now.waiting.empty() || now.is_stale) write(queue);
  };
  catalog_.table().write({change_for(queue, local)}, done,
                         is_for_all ? Table::Visible::everywhere : Table::Visible::here);
}

void Census::sweep(const std::function<void(const std::string&)>& on_erased) {
  Table& table = catalog_.table();
  for (auto at = locals_.begin(); at != locals_.end();) {
    const auto& [queue, local] = *at;
    read_claims(queue);
    if (!local.writing && local.shared) {
      const TableChange wanted = change_for(queue, local);
      const TableEntry* entry = table.find(wanted.key);
      if (entry ? entry->value != wanted.value : wanted.value.has_value()) write(queue);
    }
    at = local.count == 0 && !local.writing ? locals_.erase(at) : std::next(at);
  }
  table.each(std::string(1, consumers_kind), [&](const std::string& key, const TableEntry& entry) {
    if (!catalog_.is_gone(decode_consumers(entry.value).owner)) return;
    const std::string queue = queue_of_consumers(key);
    table.write({catalog_.erasure(key)}, [on_erased, queue](const Result<std::uint64_t>& erased) {
      if (erased) on_erased(queue);
    });
  });
}

}  // namespace boato::gateway::amqp
