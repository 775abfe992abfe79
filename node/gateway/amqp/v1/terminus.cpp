// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/terminus.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

bool is_selector(const pn_atom_t& descriptor) {
  constexpr std::uint64_t code = 0x0000468C00000004;
  if (descriptor.type == PN_ULONG) return descriptor.u.as_ulong == code;
  return descriptor.type == PN_SYMBOL &&
         std::string_view{descriptor.u.as_bytes.start, descriptor.u.as_bytes.size} ==
             "apache.org:selector-filter:string";
}

}  // namespace

Terminus::~Terminus() {
  if (!own_queue_.empty())
    caller_.broker.admin.remove(own_queue_, caller_.id, {}, [work = caller_.pending()](const auto&) {});
}

template <class T>
Reply<T> Terminus::then(void (Terminus::*step)(const T&)) {
  return while_alive(this, [step](Terminus& self, const Outcome<T>& outcome) {
    outcome ? (self.*step)(*outcome) : self.reply_(outcome.error());
  });
}

// The answer names only the filter that is in effect.
Outcome<> Terminus::read_selector() {
  pn_data_t *asked = pn_terminus_filter(pn_link_remote_source(link_)),
            *answer = pn_terminus_filter(pn_link_source(link_));
  pn_data_clear(answer);
  pn_data_rewind(asked);
  if (!pn_data_next(asked) || pn_data_type(asked) != PN_MAP) return {};
  for (pn_data_enter(asked); pn_data_next(asked); pn_data_exit(asked)) {
    const pn_atom_t key = pn_data_get_atom(asked);
    pn_data_next(asked);
    pn_data_enter(asked);
    const pn_atom_t descriptor = pn_data_next(asked) ? pn_data_get_atom(asked) : pn_atom_t{};
    if (key.type != PN_SYMBOL || !is_selector(descriptor) || !pn_data_next(asked)) continue;
    const pn_bytes_t given = pn_data_get_string(asked);
    const std::string_view text{given.start, given.size};
    if (text.empty()) return {};
    auto predicate = Predicate::parse(text);
    if (!predicate)
      return Refusal{AMQP_INVALID_PATH, "the selector is invalid: " + to_text(predicate.error(), text)};
    selector_ = Selector{std::make_shared<Predicate>(std::move(*predicate))};
    pn_data_put_map(answer);
    pn_data_enter(answer);
    pn_data_put_atom(answer, key);
    pn_data_put_described(answer);
    pn_data_enter(answer);
    pn_data_put_atom(answer, descriptor);
    pn_data_put_string(answer, given);
    break;
  }
  return {};
}

Outcome<> Terminus::check_rights() const {
  const Address address = address_.value_or(Address{});
  const Caller::Right right = is_source_ ? Caller::Right::read : Caller::Right::write;
  return address.exchange.empty()
             ? caller_.check_queue(right, caller_.host().scoped(address.key.value_or("")))
             : caller_.check_exchange(right, caller_.host().scoped(address.exchange));
}

void Terminus::resolve(Reply<> reply) {
  reply_ = std::move(reply);
  if (pn_terminus_get_type(pn_link_remote_target(link_)) == PN_COORDINATOR)
    return reply_(Refusal{AMQP_NOT_IMPLEMENTED, "transactions are not offered"});
  pn_terminus_copy(pn_link_source(link_), pn_link_remote_source(link_));
  pn_terminus_copy(pn_link_target(link_), pn_link_remote_target(link_));
  pn_terminus_t* own = is_source_ ? pn_link_source(link_) : pn_link_target(link_);
  if (const auto read = is_source_ ? read_selector() : Outcome<>{}; !read) return reply_(read);
  if (is_source_ && pn_terminus_get_distribution_mode(own) == PN_DIST_MODE_COPY)
    return reply_(Refusal{AMQP_NOT_IMPLEMENTED, "browsing a queue is not offered"});
  if (pn_terminus_is_dynamic(own)) return create_own_queue();
  const std::string_view text = pn_terminus_get_address(own) != nullptr ? pn_terminus_get_address(own) : "";
  if (text.empty() && !is_source_) return reply_({});
  address_ = read_address(text);
  if (!address_) return reply_(Refusal{AMQP_INVALID_PATH, named("invalid address", text)});
  if (const auto allowed = check_rights(); !allowed) return reply_(allowed);
  if (address_->exchange.empty()) return find_queue();
  if (is_source_ && pn_terminus_get_durability(own) != PN_NONDURABLE)
    return reply_(
        Refusal{AMQP_NOT_IMPLEMENTED, "a durable subscription to an exchange is not offered: bind a queue"});
  if (is_source_) return create_own_queue();
  caller_.broker.exchanges.declare(
      caller_.host().scoped(address_->exchange), std::nullopt,
      while_alive(this, [](Terminus& self, const Outcome<>& found) { self.reply_(found); }));
}

// A queue that an address creates is on disk if it can be, so that an accepted message survives.
void Terminus::find_queue() {
  const Address address = address_.value_or(Address{});
  const std::string name = caller_.host().scoped(address.key.value_or(""));
  const bool declares = address.declares && !visible(name).starts_with(reserved_prefix);
  caller_.broker.queues.find(
      name, while_alive(this, [name, declares](Terminus& self, const Outcome<QueueRecord>& found) {
        Broker& broker = self.caller_.broker;
        if (!found && declares && found.error().code == AMQP_NOT_FOUND)
          return broker.admin.declare(
              {.name = name, .durable = broker.context.settings.durability() == Durability::disk},
              self.caller_.id, self.then(&Terminus::on_queue));
        if (!found || !self.is_source_) return self.reply_(found ? Outcome<>{} : found.error());
        broker.admin.open(name, self.caller_.id, self.then(&Terminus::on_queue));
      }));
}

void Terminus::create_own_queue() {
  own_queue_ = caller_.new_queue_name();
  caller_.broker.admin.declare(
      {.name = own_queue_, .owner = caller_.broker.catalog.self(), .exclusive_to = caller_.id}, caller_.id,
      then(&Terminus::on_own_queue));
}

void Terminus::on_own_queue(const StorePtr& store) {
  if (!address_) {
    address_ = Address{{}, std::string{visible(own_queue_)}};
    pn_terminus_set_address(is_source_ ? pn_link_source(link_) : pn_link_target(link_),
                            address_of_queue(visible(own_queue_)).c_str());
    return on_queue(store);
  }
  if (selector_) selector_->discards = true;
  const Binding binding{.exchange = caller_.host().scoped(address_->exchange),
                        .queue = own_queue_,
                        .key = address_->key.value_or("")};
  store_ = store;
  caller_.broker.exchanges.bind(binding, store->record(),
                                while_alive(this, [](Terminus& self, const Outcome<>& bound) {
                                  bound ? self.on_queue(self.store_) : self.reply_(bound);
                                }));
}

void Terminus::on_queue(const StorePtr& store) {
  if (!is_source_) return reply_({});
  store_ = store;
  Broker& broker = caller_.broker;
  broker.census.add(store->record(), {},
                    [weak = weak_from_this(), &broker, queue = store->record()](const Outcome<>& added) {
                      if (const auto self = weak.lock()) return self->reply_(added);
                      if (added) broker.admin.end_consumer(queue, nullptr);
                    });
}

}  // namespace boato::gateway::amqp::v1
