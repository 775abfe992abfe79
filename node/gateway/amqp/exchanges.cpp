// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/exchanges.hpp"

namespace boato::gateway::amqp {
namespace {

constexpr std::size_t sweep_bytes_max = std::size_t{256} << 10;

Refusal reserved_exchange(const std::string& name) {
  return {AMQP_ACCESS_REFUSED, named("the exchange name", name) + " is reserved"};
}

Outcome<> check_equivalent(const std::string& name, const ExchangeRecord& existing,
                           const ExchangeRecord& wanted) {
  const char* differing = existing.type != wanted.type                 ? "type"
                          : existing.durable != wanted.durable         ? "durable"
                          : existing.auto_delete != wanted.auto_delete ? "auto_delete"
                          : existing.internal != wanted.internal       ? "internal"
                          : existing.alternate != wanted.alternate     ? "alternate-exchange"
                                                                       : nullptr;
  if (differing == nullptr) return {};
  return Refusal{AMQP_PRECONDITION_FAILED,
                 named("inequivalent arg", differing) + named(" for exchange", name)};
}

bool has_valid_match(const Binding& binding) {
  const auto given = binding.arguments.find("x-match");
  if (given == binding.arguments.end()) return true;
  const std::string& mode = given->second;
  return mode == "sall" || mode == "sany" || mode == "sall-with-x" || mode == "sany-with-x";
}

Outcome<> check_source(const ExchangeRecord* exchange, const Binding& binding) {
  if (exchange == nullptr) return Refusal{AMQP_NOT_FOUND, named("no exchange", binding.exchange)};
  if (exchange->type == ExchangeType::headers && !has_valid_match(binding))
    return Refusal{AMQP_PRECONDITION_FAILED, "x-match must be all, any, all-with-x or any-with-x"};
  return {};
}

}  // namespace

void Exchanges::after_refresh(const Reply<>& reply, const std::function<void()>& step) {
  catalog_.refresh([reply, step](const Outcome<>& refreshed) { refreshed ? step() : reply(refreshed); });
}

void Exchanges::write(const std::vector<TableChange>& changes, const Reply<>& reply,
                      const std::function<void()>& again) {
  if (changes.empty()) return reply({});
  catalog_.write(changes, [reply, again](const Outcome<bool>& written) {
    if (!written) return reply(written.error());
    *written ? reply({}) : again();
  });
}

void Exchanges::declare(const std::string& name, const std::optional<ExchangeRecord>& wanted,
                        const Reply<>& reply) {
  if (visible(name).empty()) return reply(reserved_exchange(name));
  if (wanted && wanted->alternate && catalog_.releases().has_older())
    return reply(needs_upgrade("an alternate exchange"));
  after_refresh(reply, [=, this] {
    if (const ExchangeRecord* existing = catalog_.exchange(name))
      return reply(wanted ? check_equivalent(name, *existing, *wanted) : Outcome<>{});
    if (!wanted) return reply(Refusal{AMQP_NOT_FOUND, named("no exchange", name)});
    if (visible(name).starts_with(reserved_prefix)) return reply(reserved_exchange(name));
    ExchangeRecord record = *wanted;
    record.id = random_id();
    write({{exchange_kind + name, encode(record), 0}}, reply, [=, this] { declare(name, wanted, reply); });
  });
}

void Exchanges::remove(const std::string& name, bool if_unused, const Reply<>& reply) {
  if (visible(name).empty() || visible(name).starts_with(reserved_prefix))
    return reply(reserved_exchange(name));
  after_refresh(reply, [=, this] {
    const ExchangeRecord* existing = catalog_.exchange(name);
    if (existing == nullptr) return reply({});
    for (const Binding* binding : catalog_.routes().of_exchange(existing->id))
      if (if_unused && catalog_.is_current(*binding))
        return reply(Refusal{AMQP_PRECONDITION_FAILED, named("exchange", name) + " is in use"});
    write({catalog_.erasure(exchange_kind + name)}, then_sweep(reply),
          [=, this] { remove(name, if_unused, reply); });
  });
}

void Exchanges::bind(const Binding& binding, const QueueRecord& queue, const Reply<>& reply) {
  if (visible(binding.exchange).empty()) return reply(reserved_exchange({}));
  after_refresh(reply, [=, this] {
    const ExchangeRecord* exchange = catalog_.exchange(binding.exchange);
    const QueueRecord* target = catalog_.queue(queue.name);
    if (const auto valid = check_source(exchange, binding); !valid) return reply(valid);
    if (queue.id != 0 && (target == nullptr || target->id != queue.id))
      return reply(Refusal{AMQP_NOT_FOUND, named("no queue", queue.name)});
    Binding complete = binding;
    complete.exchange_id = exchange->id;
    complete.queue_id = target ? target->id : random_id();
    std::vector<TableChange> changes{{key_of(complete), std::string{}}};
    // A gateway of release 0.3.0 does not predeclare this exchange, and would erase the binding.
    if (visible(binding.exchange) == jms_exchange)
      changes.push_back({exchange_kind + binding.exchange, encode(*exchange)});
    if (target == nullptr) {
      QueueRecord adopted = queue;
      adopted.id = complete.queue_id;
      changes.push_back({queue_kind + queue.name, encode(adopted), 0});
    }
    write(changes, reply, [=, this] { bind(binding, queue, reply); });
  });
}

void Exchanges::connect(const Binding& binding, const Reply<>& reply) {
  if (visible(binding.exchange).empty() || visible(binding.queue).empty())
    return reply(reserved_exchange({}));
  if (catalog_.releases().has_older()) return reply(needs_upgrade("a binding between exchanges"));
  after_refresh(reply, [=, this] {
    const ExchangeRecord *source = catalog_.exchange(binding.exchange),
                         *target = catalog_.exchange(binding.queue);
    if (const auto valid = check_source(source, binding); !valid) return reply(valid);
    if (target == nullptr) return reply(Refusal{AMQP_NOT_FOUND, named("no exchange", binding.queue)});
    Binding complete = binding;
    complete.exchange_id = source->id;
    complete.queue_id = target->id;
    write({{key_of(complete), std::string{}}}, reply, [=, this] { connect(binding, reply); });
  });
}

void Exchanges::unbind(const Binding& binding, const Reply<>& reply) {
  if (visible(binding.exchange).empty()) return reply(reserved_exchange({}));
  after_refresh(reply, [=, this] {
    const ExchangeRecord* exchange = catalog_.exchange(binding.exchange);
    const auto id_of = [](const auto* record) { return record != nullptr ? record->id : 0; };
    Binding complete = binding;
    complete.exchange_id = id_of(exchange);
    complete.queue_id =
        binding.to_exchange ? id_of(catalog_.exchange(binding.queue)) : id_of(catalog_.queue(binding.queue));
    if (catalog_.table().find(key_of(complete)) == nullptr) return reply({});
    erase_bindings({&complete}, reply, [=, this] { unbind(binding, reply); });
  });
}

void Exchanges::sweep(const Reply<>& reply) {
  std::vector<const Binding*> orphans;
  std::size_t size = 0;
  for (const Binding* binding : catalog_.routes().all()) {
    if (catalog_.is_current(*binding) || size > sweep_bytes_max) continue;
    orphans.push_back(binding);
    size += key_of(*binding).size();
  }
  erase_bindings(orphans, reply, [this, reply] { sweep(reply); });
}

// The bindings to a deleted exchange may have been the last ones of their sources.
Reply<> Exchanges::then_sweep(const Reply<>& reply) {
  return [this, reply](const Outcome<>& deleted) { deleted ? sweep(reply) : reply(deleted); };
}

// An auto-delete exchange goes with its last binding.
void Exchanges::erase_bindings(const std::vector<const Binding*>& bindings, const Reply<>& reply,
                               const std::function<void()>& again) {
  std::vector<TableChange> changes;
  std::map<std::uint64_t, std::size_t> left;  // bindings, by exchange
  for (const Binding* binding : bindings) {
    changes.push_back({key_of(*binding)});
    const ExchangeRecord* exchange = catalog_.exchange(binding->exchange);
    if (exchange == nullptr || exchange->id != binding->exchange_id || !exchange->auto_delete) continue;
    if (!left.contains(exchange->id)) left[exchange->id] = catalog_.routes().of_exchange(exchange->id).size();
    if (--left[exchange->id] == 0) changes.push_back(catalog_.erasure(exchange_kind + binding->exchange));
  }
  write(changes, changes.size() > bindings.size() ? then_sweep(reply) : reply, again);
}

}  // namespace boato::gateway::amqp
