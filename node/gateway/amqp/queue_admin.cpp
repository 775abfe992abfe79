// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/queue_admin.hpp"

namespace boato::gateway::amqp {
namespace {

QueueOptions options_for(const QueueRecord& queue) {
  const auto& limit = queue.arguments.delivery_limit;
  return {
      .durability = queue.durable ? Durability::disk : Durability::memory,
      .tries_max = limit ? static_cast<std::uint32_t>(std::min<std::uint64_t>(*limit + 1, UINT32_MAX)) : 0,
      .dead_letter = queue.arguments.dead_letter,
      .depth_max = queue.arguments.max_length.value_or(0),
      .discard = limit && queue.arguments.dead_letter.empty()};
}

// A native queue keeps its own lease, replicas and binding, and its limit of tries unless one is declared.
bool satisfies(const QueueOptions& has, const QueueOptions& wanted) {
  return (has.durability == Durability::disk || wanted.durability == Durability::memory) &&
         has.dead_letter == wanted.dead_letter && has.depth_max == wanted.depth_max &&
         (wanted.tries_max == 0 || has.tries_max == wanted.tries_max);
}

struct Created {
  Queue queue;
  bool with_target = false;  // boato has also created the dead-letter queue
};

// An `implied` queue with other options is replaced, if it has never had a message.
Async<Result<Created>> create_native(AsyncPeer& peer, std::string name, QueueOptions options, bool implied) {
  Created created;
  if (!options.dead_letter.empty()) {
    const auto known = co_await peer.queues();
    created.with_target = std::ranges::count(known, options.dead_letter, &QueueInfo::name) == 0;
  }
  auto queue = co_await peer.queue(name, options);
  if (!queue && queue.error().code == Errc::conflict) {
    const auto existing = co_await peer.queue(name, std::nullopt);
    if (!existing) co_return existing.error();
    if (satisfies(existing->options(), options)) co_return Created{*existing};
    if (!implied) co_return queue.error();
    const auto info = co_await peer.info(*existing);
    if (!info || info->put > 0) co_return queue.error();
    const auto removed = co_await peer.remove_queue(name);
    if (!removed) co_return removed.error();
    queue = co_await peer.queue(name, options);
  }
  if (!queue) co_return queue.error();
  created.queue = *queue;
  co_return created;
}

Outcome<> check_redeclaration(const QueueRecord& existing, const QueueRecord& wanted) {
  if (existing.exclusive_to != wanted.exclusive_to)
    return Refusal{AMQP_RESOURCE_LOCKED, named("inequivalent arg 'exclusive' for queue", wanted.name)};
  const char* differing = existing.durable != wanted.durable           ? "arg 'durable'"
                          : existing.auto_delete != wanted.auto_delete ? "arg 'auto_delete'"
                          : existing.arguments != wanted.arguments     ? "arguments"
                                                                       : nullptr;
  if (differing == nullptr) return {};
  return Refusal{AMQP_PRECONDITION_FAILED,
                 std::string{"inequivalent "} + differing + named(" for queue", wanted.name)};
}

}  // namespace

std::uint64_t QueueAdmin::begin_connection() { return *connections_.insert(++last_connection_).first; }

void QueueAdmin::end_connection(std::uint64_t connection, const std::shared_ptr<void>& pending) {
  if (connections_.erase(connection) == 0) return;
  for (const auto& [name, queue] : catalog_.queues())
    if (queue.exclusive_to == connection && queue.owner == catalog_.self())
      erase(queue, [pending](const Outcome<>&) {});
}

void QueueAdmin::end_consumer(const QueueRecord& queue, const std::shared_ptr<void>& pending) {
  census_.remove(queue, [this, pending, name = queue.name, id = queue.id] {
    if (const QueueRecord* current = catalog_.queue(name); current && current->id == id)
      erase_if_unused(name, pending);
  });
}

void QueueAdmin::erase_if_unused(const std::string& name, const std::shared_ptr<void>& pending) {
  const QueueRecord* queue = catalog_.queue(name);
  if (queue && queue->auto_delete && census_.count(name) == 0) erase(*queue, [pending](const Outcome<>&) {});
}

Outcome<> QueueAdmin::check_owner(const QueueRecord& queue, std::uint64_t connection) const {
  if (queue.exclusive_to == 0 || (queue.exclusive_to == connection && queue.owner == catalog_.self()))
    return {};
  return Refusal{AMQP_RESOURCE_LOCKED, named("queue", queue.name) + " is exclusive to another connection"};
}

void QueueAdmin::open(const std::string& name, std::uint64_t connection, const Reply<StorePtr>& reply) {
  queues_.find(name, [=, this](const Outcome<QueueRecord>& queue) {
    if (!queue) return reply(queue.error());
    if (queue->owner && !catalog_.is_live(*queue->owner))
      return reply(Refusal{AMQP_NOT_FOUND, named("the node of queue", name) + " has stopped"});
    if (const auto allowed = check_owner(*queue, connection); !allowed) return reply(allowed.error());
    if (const StorePtr store = queues_.store(name)) return reply(store);
    if (!queue->owner) return reply(Refusal{AMQP_NOT_FOUND, named("no queue", name)});
    reply(Refusal{AMQP_RESOURCE_LOCKED, named("the server-named queue", name) + " is at another node"});
  });
}

void QueueAdmin::declare(const QueueRecord& wanted, std::uint64_t connection, const Reply<StorePtr>& reply) {
  if (const auto at = erasing_.find(wanted.name); at != erasing_.end())
    return at->second.push_back([=, this](const Outcome<>&) { declare(wanted, connection, reply); });
  catalog_.refresh([=, this](const Outcome<>& refreshed) {
    if (!refreshed) return reply(refreshed.error());
    const QueueRecord* existing = catalog_.queue(wanted.name);
    if (existing && existing->owner && !catalog_.is_live(*existing->owner))
      return erase(*existing, [=, this](const Outcome<>& erased) {
        erased ? declare(wanted, connection, reply) : reply(erased.error());
      });
    if (existing) {
      if (const auto allowed = check_owner(*existing, connection); !allowed) return reply(allowed.error());
      if (const auto equal = check_redeclaration(*existing, wanted); !equal) return reply(equal.error());
      if (queues_.is_ready(wanted.name)) return open(wanted.name, connection, reply);
    }
    if (!wanted.owner) return create(wanted, connection, reply);
    record(
        wanted, {}, connection, [=, this] { open(wanted.name, connection, reply); }, reply);
  });
}

void QueueAdmin::create(const QueueRecord& wanted, std::uint64_t connection, const Reply<StorePtr>& reply) {
  const std::string& target = wanted.arguments.dead_letter;
  if (const QueueRecord* letters = catalog_.queue(target); letters && letters->owner)
    return reply(
        Refusal{AMQP_PRECONDITION_FAILED,
                "an exclusive or server-named queue cannot take the dead letters of a replicated one"});
  const bool implied = catalog_.table().find(implied_kind + wanted.name) != nullptr;
  const auto created = [=, this,
                        had_entry = catalog_.queue(wanted.name) != nullptr](const Result<Created>& made) {
    if (!made) return reply(refusal_for(made.error()));
    const auto finish = [=, this, queue = made->queue] {
      queues_.keep(queue);
      open(wanted.name, connection, reply);
    };
    if (had_entry) return finish();
    std::vector<TableChange> changes{{implied_kind + wanted.name}};
    if (made->with_target) changes.push_back({implied_kind + wanted.arguments.dead_letter, std::string{}});
    record(wanted, changes, connection, finish, reply);
  };
  context_.loop.spawn(create_native(context_.calls, wanted.name, options_for(wanted), implied), created);
}

// If another declaration has come first, this one begins again.
void QueueAdmin::record(QueueRecord wanted, std::vector<TableChange> changes, std::uint64_t connection,
                        const std::function<void()>& then, const Reply<StorePtr>& reply) {
  wanted.id = random_id();
  changes.push_back({queue_kind + wanted.name, encode(wanted), 0});
  catalog_.write(changes, [=, this](const Outcome<bool>& written) {
    if (!written) return reply(written.error());
    *written ? then() : declare(wanted, connection, reply);
  });
}

void QueueAdmin::remove(const std::string& name, std::uint64_t connection, Conditions conditions,
                        const Reply<std::uint64_t>& reply) {
  const auto finish = [=, this](const QueueRecord& queue, std::uint64_t waiting) {
    if (conditions.if_unused && census_.count(name) > 0)
      return reply(Refusal{AMQP_PRECONDITION_FAILED, named("queue", name) + " is in use"});
    if (conditions.if_empty && waiting > 0)
      return reply(Refusal{AMQP_PRECONDITION_FAILED, named("queue", name) + " is not empty"});
    erase(queue,
          [=](const Outcome<>& erased) { reply(erased ? Outcome<std::uint64_t>{waiting} : erased.error()); });
  };
  // Deleting a queue that does not exist succeeds. Its entry may have outlived it.
  const auto failed = [=, this](const Refusal& why) {
    if (why.code != AMQP_NOT_FOUND) return reply(why);
    const QueueRecord* entry = catalog_.queue(name);
    entry ? finish(*entry, 0) : reply(std::uint64_t{0});
  };
  const auto opened = [=](const Outcome<StorePtr>& store) {
    if (!store) return failed(store.error());
    (*store)->count([=, queue = (*store)->record()](const Outcome<std::uint64_t>& waiting) {
      waiting ? finish(queue, *waiting) : failed(waiting.error());
    });
  };
  catalog_.refresh([=, this](const Outcome<>& refreshed) {
    refreshed ? open(name, connection, opened) : reply(refreshed.error());
  });
}

// The boato queue goes first. Without its entry it would count as a native queue.
void QueueAdmin::erase(const QueueRecord& queue, const Reply<>& reply) {
  std::vector<Reply<>>& waiting = erasing_[queue.name];
  waiting.push_back(reply);
  if (waiting.size() > 1) return;
  const Reply<> finish = [this, name = queue.name](const Outcome<>& erased) {
    const auto replies = erasing_.extract(name);
    for (const Reply<>& each : replies.mapped()) each(erased);
  };
  if (queue.owner) return erase_entry(queue, finish);
  const auto removed = [=, this](const Result<void>& result) {
    result || result.error().code == Errc::no_such ? erase_entry(queue, finish)
                                                   : finish(refusal_for(result.error()));
  };
  context_.loop.spawn(context_.calls.remove_queue(queue.name), removed);
}

void QueueAdmin::erase_entry(const QueueRecord& queue, const Reply<>& reply) {
  std::vector<TableChange> changes{{implied_kind + queue.name}};
  if (const QueueRecord* current = catalog_.queue(queue.name); current && current->id == queue.id)
    changes.push_back(catalog_.erasure(queue_kind + queue.name));
  catalog_.write(changes, [=, this](const Outcome<bool>& written) {
    written ? exchanges_.sweep(reply) : reply(written.error());
  });
}

void QueueAdmin::on_second() {
  for (const auto& [name, queue] : catalog_.queues()) {
    if (!queue.owner || erasing_.contains(name)) continue;
    const bool orphaned = queue.owner == catalog_.self()
                              ? queue.exclusive_to != 0 && !connections_.contains(queue.exclusive_to)
                              : catalog_.is_gone(*queue.owner);
    if (orphaned) erase(queue, [](const Outcome<>&) {});
  }
  census_.sweep([this](const std::string& name) { erase_if_unused(name, nullptr); });
}

}  // namespace boato::gateway::amqp
