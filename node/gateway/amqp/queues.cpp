// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/queues.hpp"

#include "node/gateway/amqp/replicated_queue.hpp"

namespace boato::gateway::amqp {
namespace {

// A name without an entry is most often no queue at all, so the first attempt is short.
Async<Result<Queue>> open_native(AsyncPeer& peer, std::string name, bool expected) {
  if (!expected) {
    const auto queue = co_await peer.queue(name, std::nullopt, std::chrono::milliseconds{200});
    if (queue || queue.error().code != Errc::timeout) co_return queue;
  }
  co_return co_await peer.queue(name, std::nullopt);
}

QueueRecord record_of(const Queue& queue) {
  QueueRecord record{.name = queue.name(), .durable = queue.options().durability == Durability::disk};
  if (queue.options().depth_max > 0) record.arguments.max_length = queue.options().depth_max;
  record.arguments.dead_letter = queue.options().dead_letter;
  return record;
}

}  // namespace

Queues::Queues(Context& context, Catalog& catalog)
    : context_{context},
      catalog_{catalog},
      courier_{context, [this](std::string_view name, std::uint64_t id,
                               const Message& message) { return receive(name, id, message); }},
      host_{context.loop, context.settings.number("gateway.memory_max")} {
  host_.on_dead = [this](const QueueRecord& queue, Message message, std::string_view reason) {
    bury(queue, std::move(message), reason, [this](const Result<void>& buried) {
      if (!buried) ++context_.counts.drops["dead_letter_refused"];
    });
  };
  catalog_.table().watch([this](const std::string& key, const TableEntry*) {
    if (key.starts_with(queue_kind)) on_change(key.substr(1));
  });
}

// The consumers of a replicated queue learn from boato that it was removed.
void Queues::on_change(const std::string& name) {
  missing_.erase(name);
  const QueueRecord* record = catalog_.queue(name);
  if (const auto at = stores_.find(name); at != stores_.end()) {
    if (record && record->id == at->second->record().id) return;
    if (at->second->record().owner) std::static_pointer_cast<LocalQueue>(at->second)->close();
    stores_.erase(at);
  }
  if (record && record->owner == catalog_.self())
    stores_[name] = std::make_shared<LocalQueue>(host_, *record);
  // boato would look for a deleted queue for a full second.
  for (auto& [wanted, reply] : opening_)
    if (record == nullptr && wanted == name && reply)
      context_.loop.defer([name, early = std::exchange(reply, {})] {
        early(Refusal{AMQP_NOT_FOUND, named("no queue", name)});
      });
}

StorePtr Queues::store(std::string_view name) {
  const auto at = stores_.find(name);
  return at == stores_.end() || at->second->is_deleted() ? nullptr : at->second;
}

StorePtr Queues::keep(const Queue& queue) {
  const QueueRecord* record = catalog_.queue(queue.name());
  if (StorePtr kept = store(queue.name()); kept || (record && record->owner)) return kept;
  return stores_[queue.name()] =
             std::make_shared<ReplicatedQueue>(context_.calls, record ? *record : record_of(queue), queue);
}

const QueueRecord* Queues::remote(std::string_view name) const {
  const QueueRecord* record = catalog_.queue(name);
  return record && record->owner && record->owner != catalog_.self() ? record : nullptr;
}

bool Queues::is_ready(std::string_view name) { return store(name) != nullptr || remote(name) != nullptr; }

void Queues::find(const std::string& name, const Reply<QueueRecord>& reply) {
  if (const StorePtr kept = store(name)) return reply(kept->record());
  catalog_.refresh([=, this](const Outcome<>& refreshed) {
    if (!refreshed) return reply(refreshed.error());
    const QueueRecord* record = catalog_.queue(name);
    if (record && record->owner) return reply(QueueRecord{*record});
    if (record ? missing_.contains(name) : name.starts_with(reserved_prefix))
      return reply(Refusal{AMQP_NOT_FOUND, named("no queue", name)});
    open(name, reply);
  });
}

void Queues::open(const std::string& name, const Reply<QueueRecord>& answer) {
  const auto opened = [this, name,
                       at = opening_.emplace(opening_.end(), name, answer)](const Result<Queue>& queue) {
    const Reply<QueueRecord> reply = std::move(at->second);
    opening_.erase(at);
    if (!reply) return;
    if (const StorePtr kept = queue ? keep(*queue) : nullptr) return reply(kept->record());
    if (!queue && queue.error().code != Errc::no_such && queue.error().code != Errc::bad_name)
      return reply(refusal_for(queue.error()));
    missing_.insert(name);
    reply(Refusal{AMQP_NOT_FOUND, named("no queue", name)});
  };
  context_.loop.spawn(open_native(context_.calls, name, catalog_.queue(name) != nullptr), opened);
}

Result<void> Queues::put(std::string_view name, const Message& message, const Done& done) {
  if (const StorePtr kept = store(name)) return kept->put(message, done);
  if (const QueueRecord* record = remote(name)) return courier_.put(*record, message, done);
  return Error{Errc::no_such, named("no queue", name)};
}

Result<void> Queues::receive(std::string_view name, std::uint64_t id, const Message& message) {
  const StorePtr kept = store(name);
  if (!kept || !kept->record().owner || kept->record().id != id) return {};  // it was deleted
  return kept->put(message, [](const Result<void>&) {});
}

void Queues::bury(const QueueRecord& queue, Message message, std::string_view reason, const Done& done) {
  const std::string& target = queue.arguments.dead_letter;
  if (target.empty()) return done({});
  const auto now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  const Done stored = [this, done](const Result<void>& put) {
    if (put || put.error().code == Errc::would_block || put.error().code == Errc::no_quorum ||
        put.error().code == Errc::timeout)
      return done(put);
    ++context_.counts.drops["dead_letter_refused"];
    done({});
  };
  const auto send = [this, stored,
                     letter = dead_letter_of(std::move(message), queue.name, reason, target, now)](
                        const Outcome<QueueRecord>& found) {
    if (!found && found.error().code != AMQP_NOT_FOUND)
      return stored(Error{Errc::no_quorum, found.error().text});
    if (const auto accepted = put(letter.routing_key, letter, stored); !accepted) stored(accepted);
  };
  find(target, send);
}

void Queues::reject(const DeliveryPtr& delivery, const Done& done) {
  if (delivery->queue().arguments.dead_letter.empty()) return delivery->ack(done);
  const auto settle = [this, done,
                       at = rejected_.insert(rejected_.end(), delivery)](const Result<void>& buried) {
    buried ? (*at)->ack(done) : (*at)->requeue(std::chrono::seconds{1}, done);
    rejected_.erase(at);
  };
  bury(delivery->queue(), delivery->message(), "rejected", settle);
}

void Queues::on_second() {
  missing_.clear();
  std::erase_if(stores_, [](const auto& entry) { return entry.second->is_deleted(); });
}

}  // namespace boato::gateway::amqp
