// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/queue_admin.hpp"

#include "node/gateway/amqp/native_queue.hpp"

namespace boato::gateway::amqp {
namespace {

Outcome<> check_redeclaration(const QueueRecord& existing, const QueueRecord& wanted) {
  if (existing.exclusive_to != wanted.exclusive_to)
    return Refusal{AMQP_RESOURCE_LOCKED, named("inequivalent arg 'exclusive' for queue", wanted.name)};
  QueueArguments arguments = wanted.arguments;
  if (existing.is_older || wanted.is_older) arguments.drops_head = existing.arguments.drops_head;
  const char* differing = existing.durable != wanted.durable           ? "arg 'durable'"
                          : existing.auto_delete != wanted.auto_delete ? "arg 'auto_delete'"
                          : existing.arguments != arguments            ? "arguments"
                                                                       : nullptr;
  if (differing == nullptr) return {};
  return Refusal{AMQP_PRECONDITION_FAILED,
                 std::string{"inequivalent "} + differing + named(" for queue", wanted.name)};
}

}  // namespace

// A publisher is confirmed only when the table has the deletion. If the gateway returns, its consumers are
// therefore cancelled, and do not just miss messages.
QueueAdmin::QueueAdmin(Context& context, Catalog& catalog, Queues& queues, Exchanges& exchanges,
                       Census& census)
    : context_{context}, catalog_{catalog}, queues_{queues}, exchanges_{exchanges}, census_{census} {
  queues_.on_departure([this](const PeerId& gateway) {
    for (const auto& [name, queue] : catalog_.queues())
      if (queue.owner && queue.owner->peer == gateway) erase(queue, [](const Outcome<>&) {});
  });
}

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
    if (queue->owner && queue->owner != catalog_.self())
      return reply(
          Refusal{AMQP_RESOURCE_LOCKED, named("the server-named queue", name) + " is at another node"});
    expiry_.use(*queue, [=, this](const Outcome<bool>& alive) {
      if (!alive) return reply(alive.error());
      const StorePtr store = *alive ? queues_.store(name) : nullptr;
      store ? reply(store) : reply(Refusal{AMQP_NOT_FOUND, named("no queue", name)});
    });
  });
}

// Another gateway may delete the queue during the declaration, as it does with an unused auto-delete queue.
void QueueAdmin::declare(const QueueRecord& wanted, std::uint64_t connection, const Reply<StorePtr>& reply,
                         unsigned attempts) {
  begin_declaration(wanted, connection, [=, this](const Outcome<StorePtr>& store) {
    if (store || store.error().code != AMQP_NOT_FOUND || attempts <= 1) return reply(store);
    declare(wanted, connection, reply, attempts - 1);
  });
}

void QueueAdmin::begin_declaration(QueueRecord wanted, std::uint64_t connection,
                                   const Reply<StorePtr>& reply) {
  if (catalog_.releases().has_older()) {
    if (wanted.arguments.are_newer() || native_name(wanted.name) != wanted.name)
      return reply(needs_upgrade("this name or argument of a queue"));
    wanted.is_older = true;
    if (std::exchange(wanted.arguments.drops_head, false))
      context_.log(
          "warn", "client.ignored",
          named("queue", wanted.name) +
              " refuses the newest message when it is full, because a gateway of release 0.2.0 runs");
  }
  const QueueRecord* existing = catalog_.queue(wanted.name);
  if (existing == nullptr) return reconcile(wanted, connection, reply);
  expiry_.use(*existing, [=, this](const Outcome<bool>& alive) {
    alive ? reconcile(wanted, connection, reply) : reply(alive.error());
  });
}

void QueueAdmin::reconcile(const QueueRecord& wanted, std::uint64_t connection,
                           const Reply<StorePtr>& reply) {
  if (const auto at = erasing_.find(wanted.name); at != erasing_.end())
    return at->second.push_back(
        [=, this](const Outcome<>&) { begin_declaration(wanted, connection, reply); });
  catalog_.refresh([=, this](const Outcome<>& refreshed) {
    if (!refreshed) return reply(refreshed.error());
    const QueueRecord* existing = catalog_.queue(wanted.name);
    if (existing && existing->owner && !catalog_.is_live(*existing->owner))
      return erase(*existing, [=, this](const Outcome<>& erased) {
        erased ? begin_declaration(wanted, connection, reply) : reply(erased.error());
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

// The keepers can forward dead letters themselves to a replicated queue that neither refuses them nor gives
// them a time to live.
void QueueAdmin::create(QueueRecord wanted, std::uint64_t connection, const Reply<StorePtr>& reply) {
  const std::string target = VirtualHost::of(wanted.name).scoped(wanted.arguments.dead_queue());
  const QueueRecord* letters = catalog_.queue(target);
  if (wanted.is_older && letters && letters->owner)
    return reply(needs_upgrade("an exclusive queue for dead letters"));
  const bool is_direct =
      wanted.is_older ||
      (letters && !letters->owner && !letters->arguments.ttl_ms && !letters->arguments.has_no_room_for(1) &&
       !wanted.arguments.has_no_room_for(1) &&
       (letters->arguments.drops_head || (!letters->arguments.max_length && !letters->arguments.max_bytes)) &&
       !letters->arguments.dead_exchange && native_name(wanted.name) == wanted.name);
  wanted.routes_dead = wanted.arguments.dead_exchange && !is_direct;
  const auto created = [=, this,
                        had_entry = catalog_.queue(wanted.name) != nullptr](const Result<NativeQueue>& made) {
    if (!made) return reply(refusal_for(made.error()));
    const auto finish = [=, this, queue = made->queue] {
      queues_.keep(wanted.name, queue);
      open(wanted.name, connection, reply);
    };
    if (had_entry) return finish();
    QueueRecord entry = wanted;
    entry.routes_dead = made->queue.options().dead_letter == dead_letters_queue;
    std::vector<TableChange> changes{{implied_kind + wanted.name}};
    if (made->with_target) changes.push_back({implied_kind + target, std::string{}});
    record(entry, changes, connection, finish, reply);
  };
  const bool implied = catalog_.table().find(implied_kind + wanted.name) != nullptr;
  context_.loop.spawn(create_native(context_, wanted, implied, letters != nullptr), created);
}

// If another declaration has come first, this one begins again.
void QueueAdmin::record(QueueRecord wanted, std::vector<TableChange> changes, std::uint64_t connection,
                        const std::function<void()>& then, const Reply<StorePtr>& reply) {
  wanted.id = random_id();
  changes.push_back({queue_kind + wanted.name, encode(wanted), 0});
  catalog_.write(changes, [=, this](const Outcome<bool>& written) {
    if (!written) return reply(written.error());
    *written ? then() : begin_declaration(wanted, connection, reply);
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
  context_.loop.spawn(context_.calls.remove_queue(native_name(queue.name)), removed);
}

void QueueAdmin::erase_entry(const QueueRecord& queue, const Reply<>& reply) {
  std::vector<TableChange> changes{{implied_kind + queue.name}};
  if (const QueueRecord* current = catalog_.queue(queue.name); current && current->id == queue.id) {
    changes.push_back(catalog_.erasure(queue_kind + queue.name));
    changes.push_back({use_kind + queue.name});
  }
  if (queue.routes_dead) {
    std::string value;
    put_field(value, queue.name);
    changes.push_back({deleted_kind + native_name(queue.name), value + encode(queue)});
  }
  catalog_.write(changes, [=, this](const Outcome<bool>& written) {
    if (written && !*written) return erase_entry(queue, reply);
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
  expiry_.sweep([this](const QueueRecord& queue) { erase(queue, [](const Outcome<>&) {}); });
  census_.sweep([this](const std::string& name) { erase_if_unused(name, nullptr); });
}

}  // namespace boato::gateway::amqp
