// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/caller.hpp"

namespace boato::gateway::amqp {

struct Caller::Epoch {
  ~Epoch() {
    if (on_end) inbox->post(std::move(on_end));
  }

  std::shared_ptr<Inbox> inbox;
  Loop::Task on_end;
};

Caller::Caller(Broker& shared, std::shared_ptr<Client> client)
    : broker{shared},
      id{shared.admin.begin_connection()},
      memory{shared.memory, *client},
      client_{std::move(client)},
      name_stem_{"amq.gen-" + std::to_string(random_id()) + '-'} {}

void Caller::enter(std::string_view virtual_host, const Reply<>& reply) {
  host_ = VirtualHost::named(virtual_host);
  if (!host_.is_default()) {
    const User& user = client_->user();
    const std::string prefix = resource_of(host_.scoped({}));
    const auto is_inside = [&](const std::string& pattern) { return pattern.starts_with(prefix); };
    if (!check(Right::any, "vhost", host_.scoped("any")) && std::ranges::none_of(user.read, is_inside) &&
        std::ranges::none_of(user.write, is_inside))
      return reply(Refusal{AMQP_NOT_ALLOWED, "access to " + named("vhost", virtual_host) +
                                                 named(" refused for user", user.name)});
    if (broker.catalog.releases().has_older())
      return reply(needs_upgrade("a virtual host", AMQP_NOT_ALLOWED));
  }
  broker.catalog.was_refreshed() ? reply({}) : broker.catalog.refresh(reply);
}

Caller::Hold Caller::hold() {
  if (holds_++ == 0) held_since_ = Clock::now();
  client_->set_reading(false);
  return {this, [](Caller* caller) {
            if (--caller->holds_ > 0) return;
            caller->client_->set_reading(true);
            if (caller->on_released) caller->on_released();
          }};
}

Caller::Pending Caller::pending() {
  if (!epoch_) epoch_ = std::make_shared<Epoch>();
  return epoch_;
}

Done Caller::pending_done() {
  return [work = pending()](const Result<void>&) {};
}

void Caller::after_pending(Loop::Task task) {
  if (epoch_.use_count() <= 1) return task();
  epoch_->inbox = broker.context.loop.inbox();
  epoch_->on_end = std::move(task);
  epoch_.reset();
}

Feed::Options Caller::feed_options(const QueueRecord& queue) {
  return {broker.limits.buffered_max,        broker.limits.held_max,
          queue.arguments.single_consumer,   queue.arguments.drops_head || queue.arguments.ttl_ms == 0U,
          broker.census.ranking(queue.name), &memory};
}

Outcome<> Caller::check_memory(std::size_t growth) const {
  if (!memory.has_room_for(growth))
    return Refusal{AMQP_RESOURCE_ERROR,
                   "the channels, consumers, links and transactions of this connection exceed a quarter of "
                   "gateway.memory_max"};
  memory.enforce_budget();
  return {};
}

Outcome<> Caller::check(Right right, std::string_view kind, std::string_view name) const {
  const User& user = client_->user();
  const std::string resource = resource_of(name);
  const bool reads = right != Right::write && user.may_read(resource),
             writes = right != Right::read && user.may_write(resource);
  if (right == Right::both ? reads && writes : reads || writes) return {};
  return Refusal{AMQP_ACCESS_REFUSED,
                 "access to " + named(kind, name) + named(" refused for user", user.name)};
}

Outcome<> Caller::check_queue(Right right, std::string_view name) const {
  Outcome<> allowed = check(right, "queue", name);
  if (allowed) return allowed;
  const QueueRecord* queue = broker.catalog.queue(name);
  const bool own = visible(name).starts_with(name_stem_) ||
                   (queue && queue->exclusive_to == id && queue->owner == broker.catalog.self());
  return own ? Outcome<>{} : allowed;
}

Outcome<> Caller::check_exchange(Right right, std::string_view name) const {
  return check(right, "exchange", name);
}

Outcome<> Caller::check_address(Right right, std::string_view exchange, std::string_view key) const {
  if (exchange.empty()) return check_queue(right, host_.scoped(key));
  Outcome<> allowed = check_exchange(right, host_.scoped(exchange));
  if (allowed || exchange != jms_exchange || key.find_first_of("*#") != std::string_view::npos)
    return allowed;
  return key.starts_with(name_stem_) ? Outcome<>{} : check(right, "topic", host_.scoped(key));
}

}  // namespace boato::gateway::amqp
