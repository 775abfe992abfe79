// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/expiry.hpp"

namespace boato::gateway::amqp {
namespace {

constexpr std::string_view expired_mark = "expired";

Async<> after_a_moment(Loop& loop, Loop::Task task) {
  co_await loop.sleep(std::chrono::milliseconds{20});
  task();
}

}  // namespace

Expiry::Expiry(Loop& loop, Catalog& catalog, const Census& census)
    : loop_{loop}, catalog_{catalog}, census_{census} {
  catalog_.table().watch([this](const std::string& key, const TableEntry*) {
    if (key.starts_with(consumers_kind)) {
      const auto at = times_.find(queue_of_consumers(key));
      if (at != times_.end()) at->second.consumed = Clock::now();
    } else if (key.starts_with(use_kind) || key.starts_with(queue_kind)) {
      const QueueRecord* queue = catalog_.queue(key.substr(1));
      if (queue && queue->arguments.expires_ms)
        times_[queue->name].written = Clock::now();
      else
        times_.erase(key.substr(1));
    }
  });
}

bool Expiry::is_marked(const std::string& name) const {
  const TableEntry* entry = catalog_.table().find(use_kind + name);
  return entry != nullptr && entry->value == expired_mark;
}

TableChange Expiry::change_of(const std::string& name, std::string value) const {
  TableChange change = catalog_.erasure(use_kind + name);
  change.value = std::move(value);
  return change;
}

void Expiry::use(const QueueRecord& queue, const Reply<bool>& reply) {
  if (!queue.arguments.expires_ms) return reply(true);
  const QueueRecord* current = catalog_.queue(queue.name);
  if (current == nullptr || current->id != queue.id) return reply(false);
  if (is_marked(queue.name)) return loop_.spawn(after_a_moment(loop_, [=, this] { use(queue, reply); }));
  // Every gateway writes once, because its clock may have started with an old entry.
  Times& times = times_[queue.name];
  if (times.was_used && Clock::now() - times.written < ttl_from_ms(*queue.arguments.expires_ms) / 4)
    return reply(true);
  // The second change fails if the queue is deleted meanwhile.
  TableChange same = catalog_.erasure(queue_kind + queue.name);
  same.value = encode(*current);
  catalog_.table().write({change_of(queue.name, {}), same}, [=, this](const Result<std::uint64_t>& written) {
    if (!written)
      return written.error().code == Errc::expect_failed ? use(queue, reply)
                                                         : reply(refusal_for(written.error()));
    if (const auto at = times_.find(queue.name); at != times_.end()) at->second.was_used = true;
    reply(true);
  });
}

void Expiry::sweep(const std::function<void(const QueueRecord&)>& erase) {
  const auto now = Clock::now();
  const bool is_first = catalog_.table().presence().is_first();
  for (auto& [name, times] : times_) {
    const QueueRecord& queue = *catalog_.queue(name);
    if (census_.count(name) > 0) times.consumed = now;
    if (queue.owner ? queue.owner != catalog_.self() : !is_first) continue;
    const Duration period = ttl_from_ms(queue.arguments.expires_ms.value_or(0));
    if (is_marked(name))
      erase(queue);
    else if (now - times.written >= period + period / 4 && now - times.consumed >= period)
      catalog_.table().write({change_of(name, std::string{expired_mark})},
                             [erase, queue](const Result<std::uint64_t>& marked) {
                               if (marked) erase(queue);
                             });
  }
}

}  // namespace boato::gateway::amqp
