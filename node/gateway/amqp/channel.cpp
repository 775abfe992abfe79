// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/channel.hpp"

namespace boato::gateway::amqp {
namespace {

using Right = Link::Right;
using Verdict = Consumers::Verdict;

constexpr std::size_t consumers_max = 65536, channel_footprint = 4096;

std::uint32_t as_count(std::uint64_t count) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(count, UINT32_MAX));
}
Verdict refusal_verdict(amqp_boolean_t requeue) { return requeue != 0 ? Verdict::requeue : Verdict::reject; }
Refusal not_offered(const std::string& what) { return {AMQP_NOT_IMPLEMENTED, what + " not offered"}; }

Done as_part_of_commit(const Reply<>& reply) {
  return [reply](const Result<void>& result) {
    reply(result ? Outcome<>{}
                 : Refusal{AMQP_PRECONDITION_FAILED,
                           "partial tx completion: " + refusal_for(result.error()).text});
  };
}

std::map<std::string, std::string> comparable_arguments(const amqp_table_t& table) {
  std::map<std::string, std::string> arguments;
  for (const amqp_table_entry_t& argument : entries_of(table))
    arguments[copy(argument.key)] = comparable(argument.value);
  return arguments;
}

}  // namespace

Channel::Channel(Link& link, std::uint16_t number)
    : link_{link},
      broker_{link.broker},
      number_{number},
      publisher_{
          std::make_shared<Publisher>(ChannelPort{link, number, [this](const Refusal& why) { fail(why); }})},
      consumers_{
          std::make_shared<Consumers>(ChannelPort{link, number, [this](const Refusal& why) { fail(why); }})} {
  link_.memory.state.add(channel_footprint);
}

Channel::~Channel() { link_.memory.state.remove(channel_footprint); }

void Channel::stop() {
  state_ = State::closed;
  publisher_->stop();
  consumers_->stop();
  hold_.reset();
}

void Channel::fail(const Refusal& why) {
  if (state_ != State::open) return;
  stop();
  state_ = State::closing;
  if (amqp_constant_is_hard_error(why.code) != 0) return link_.fail(why, method_);
  const std::string text = reply_text(why);
  link_.send(
      number_, AMQP_CHANNEL_CLOSE_METHOD,
      amqp_channel_close_t{static_cast<std::uint16_t>(why.code), raw(text),
                           static_cast<std::uint16_t>(method_ >> 16), static_cast<std::uint16_t>(method_)});
}

template <class T>
bool Channel::passes(const Outcome<T>& outcome) {
  if (!outcome) fail(outcome.error());
  return outcome.has_value();
}

void Channel::begin(const std::function<void(Channel&)>& step) {
  hold_ = link_.hold();
  link_.after_pending(while_alive(this, [step](Channel& self) {
    if (self.state_ == State::open) step(self);
  }));
}

template <class T, class Then>
Reply<T> Channel::step(const Then& then) {
  return while_alive(this, [then](Channel& self, const Outcome<T>& outcome) {
    if (self.state_ != State::open || !self.passes(outcome)) return;
    if constexpr (std::is_void_v<T>)
      then(self);
    else
      then(self, *outcome);
  });
}

template <class Fields>
void Channel::answer(amqp_method_number_t id, const Fields& fields, bool nowait) {
  if (!nowait) link_.send(number_, id, fields);
  hold_.reset();
}

template <class Fields>
Reply<> Channel::answer_when_done(amqp_method_number_t id, bool nowait) {
  return step<void>([id, nowait](Channel& self) { self.answer(id, Fields{}, nowait); });
}

std::optional<std::string> Channel::queue_name(amqp_bytes_t given, Right right) {
  std::string name = given.len == 0 ? last_queue_ : scoped(given);
  if (!passes(name.empty() ? Refusal{AMQP_NOT_FOUND, "no previously declared queue"}
                           : link_.check_queue(right, name)))
    return std::nullopt;
  return name;
}

void Channel::with_store(const std::string& name,
                         const std::function<void(Channel&, const StorePtr&)>& then) {
  begin([name, then](Channel& self) {
    self.broker_.admin.open(name, self.link_.id, self.step<StorePtr>(then));
  });
}

void Channel::on_content(const Frame& frame) {
  if (state_ == State::open) publisher_->on_content(frame);
}

// After this side has closed the channel, only the close methods count.
void Channel::on_method(const Method& method) {
  if (state_ != State::open) {
    if (method.id == AMQP_CHANNEL_CLOSE_METHOD)
      link_.send(number_, AMQP_CHANNEL_CLOSE_OK_METHOD, amqp_channel_close_ok_t{});
    if (method.id == AMQP_CHANNEL_CLOSE_OK_METHOD) state_ = State::closed;
    return;
  }
  method_ = method.id;
  if (publisher_->expects_content()) return fail({AMQP_UNEXPECTED_FRAME, "a method interrupts a message"});
  dispatch(method);
}

void Channel::dispatch(const Method& method) {
  switch (method.id) {
    case AMQP_BASIC_PUBLISH_METHOD: return publisher_->on_publish(method.as<amqp_basic_publish_t>());
    case AMQP_BASIC_ACK_METHOD: {
      const auto& ack = method.as<amqp_basic_ack_t>();
      return settle(ack.delivery_tag, ack.multiple != 0, Verdict::ack);
    }
    case AMQP_BASIC_NACK_METHOD: {
      const auto& nack = method.as<amqp_basic_nack_t>();
      return settle(nack.delivery_tag, nack.multiple != 0, refusal_verdict(nack.requeue));
    }
    case AMQP_BASIC_REJECT_METHOD: {
      const auto& reject = method.as<amqp_basic_reject_t>();
      return settle(reject.delivery_tag, false, refusal_verdict(reject.requeue));
    }
    case AMQP_BASIC_QOS_METHOD: return set_qos(method.as<amqp_basic_qos_t>());
    case AMQP_BASIC_CONSUME_METHOD: return consume(method.as<amqp_basic_consume_t>());
    case AMQP_BASIC_CANCEL_METHOD: return cancel(method.as<amqp_basic_cancel_t>());
    case AMQP_BASIC_CANCEL_OK_METHOD: return;
    case AMQP_BASIC_GET_METHOD: return get(method.as<amqp_basic_get_t>());
    case AMQP_BASIC_RECOVER_METHOD: return recover(method.as<amqp_basic_recover_t>().requeue != 0, false);
    case AMQP_BASIC_RECOVER_ASYNC_METHOD:
      return recover(method.as<amqp_basic_recover_async_t>().requeue != 0, true);
    case AMQP_EXCHANGE_DECLARE_METHOD: return declare_exchange(method.as<amqp_exchange_declare_t>());
    case AMQP_EXCHANGE_DELETE_METHOD: return delete_exchange(method.as<amqp_exchange_delete_t>());
    case AMQP_QUEUE_DECLARE_METHOD: return declare_queue(method.as<amqp_queue_declare_t>());
    case AMQP_QUEUE_BIND_METHOD: return bind(method.as<amqp_queue_bind_t>());
    case AMQP_QUEUE_UNBIND_METHOD: return unbind(method.as<amqp_queue_unbind_t>());
    case AMQP_QUEUE_PURGE_METHOD: return purge(method.as<amqp_queue_purge_t>());
    case AMQP_QUEUE_DELETE_METHOD: return delete_queue(method.as<amqp_queue_delete_t>());
    case AMQP_CONFIRM_SELECT_METHOD: return select_confirms(method.as<amqp_confirm_select_t>().nowait != 0);
    case AMQP_ACCESS_REQUEST_METHOD:
      return answer(AMQP_ACCESS_REQUEST_OK_METHOD, amqp_access_request_ok_t{1});
    case AMQP_CHANNEL_FLOW_METHOD:
      if (method.as<amqp_channel_flow_t>().active == 0)
        return fail(not_offered("channel.flow with active=false is"));
      return answer(AMQP_CHANNEL_FLOW_OK_METHOD, amqp_channel_flow_ok_t{1});
    case AMQP_CHANNEL_CLOSE_METHOD: return close();
    case AMQP_CHANNEL_OPEN_METHOD: return fail({AMQP_CHANNEL_ERROR, "the channel is open already"});
    case AMQP_EXCHANGE_BIND_METHOD: return bind(method.as<amqp_exchange_bind_t>());
    case AMQP_EXCHANGE_UNBIND_METHOD: return unbind(method.as<amqp_exchange_unbind_t>());
    case AMQP_TX_SELECT_METHOD: return select_transactions();
    case AMQP_TX_COMMIT_METHOD: return end_transaction(true);
    case AMQP_TX_ROLLBACK_METHOD: return end_transaction(false);
    default: return fail({AMQP_COMMAND_INVALID, std::string{"unexpected "} + amqp_method_name(method.id)});
  }
}

void Channel::close() {
  wind_down();
  begin([](Channel& self) {
    self.stop();
    self.answer(AMQP_CHANNEL_CLOSE_OK_METHOD, amqp_channel_close_ok_t{});
  });
}

void Channel::select_confirms(bool nowait) {
  if (publisher_->is_transactional())
    return fail({AMQP_PRECONDITION_FAILED, "cannot switch from tx to confirm mode"});
  publisher_->select_confirms();
  answer(AMQP_CONFIRM_SELECT_OK_METHOD, amqp_confirm_select_ok_t{}, nowait);
}

void Channel::select_transactions() {
  if (publisher_->is_confirming())
    return fail({AMQP_PRECONDITION_FAILED, "cannot switch from confirm to tx mode"});
  publisher_->select_transactions();
  consumers_->select_transactions();
  answer(AMQP_TX_SELECT_OK_METHOD, amqp_tx_select_ok_t{});
}

// The acknowledgements follow the publishes, so a failure cannot lose both a task and its result.
void Channel::end_transaction(bool commits) {
  if (!publisher_->is_transactional())
    return fail({AMQP_PRECONDITION_FAILED, "channel is not transactional"});
  if (!commits) {
    publisher_->rollback();
    consumers_->rollback();
    return answer(AMQP_TX_ROLLBACK_OK_METHOD, amqp_tx_rollback_ok_t{});
  }
  const Done settled =
      as_part_of_commit(answer_when_done<amqp_tx_commit_ok_t>(AMQP_TX_COMMIT_OK_METHOD, false));
  const Done published =
      as_part_of_commit(step<void>([settled](Channel& self) { self.consumers_->commit(settled); }));
  begin([published](Channel& self) { self.publisher_->commit(published); });
}

void Channel::declare_exchange(const amqp_exchange_declare_t& declare) {
  if (!passes(link_.check_exchange(Right::any, scoped(declare.exchange)))) return;
  std::optional<ExchangeRecord> wanted;
  if (declare.passive == 0) {
    const auto read = read_exchange(declare);
    if (!passes(read)) return;
    wanted = *read;
    broker_.warnings.check_arguments("exchange", declare.arguments);
    if (read->alternate && !passes(link_.check_exchange(Right::write, link_.host().scoped(*read->alternate))))
      return;
  }
  const Reply<> reply =
      answer_when_done<amqp_exchange_declare_ok_t>(AMQP_EXCHANGE_DECLARE_OK_METHOD, declare.nowait != 0);
  begin([=, name = scoped(declare.exchange)](Channel& self) {
    self.broker_.exchanges.declare(name, wanted, reply);
  });
}

void Channel::delete_exchange(const amqp_exchange_delete_t& request) {
  if (!passes(link_.check_exchange(Right::both, scoped(request.exchange)))) return;
  const Reply<> reply =
      answer_when_done<amqp_exchange_delete_ok_t>(AMQP_EXCHANGE_DELETE_OK_METHOD, request.nowait != 0);
  begin([reply, name = scoped(request.exchange), if_unused = request.if_unused != 0](Channel& self) {
    self.broker_.exchanges.remove(name, if_unused, reply);
  });
}

void Channel::declare_queue(const amqp_queue_declare_t& declare) {
  const auto describe = [nowait = declare.nowait != 0, passive = declare.passive != 0](
                            Channel& self, const StorePtr& store) {
    self.describe_queue(store, nowait, passive);
  };
  if (view(declare.queue) == direct_reply_queue)
    return answer(AMQP_QUEUE_DECLARE_OK_METHOD, amqp_queue_declare_ok_t{raw(direct_reply_queue), 0, 1},
                  declare.nowait != 0);
  if (declare.passive != 0) {
    if (const auto name = queue_name(declare.queue, Right::any)) with_store(*name, describe);
    return;
  }
  const auto arguments = read_queue_arguments(declare.arguments);
  if (!passes(arguments)) return;
  if (view(declare.queue).starts_with(reserved_prefix))
    return fail({AMQP_ACCESS_REFUSED, named("the queue name", view(declare.queue)) + " is reserved"});
  const bool is_unnamed = declare.queue.len == 0;
  QueueRecord wanted{is_unnamed ? link_.new_queue_name() : scoped(declare.queue), 0, declare.durable != 0,
                     declare.auto_delete != 0, *arguments};
  wanted.counts_deliveries = counts_deliveries(declare.arguments);
  if (declare.exclusive != 0) wanted.owner = broker_.catalog.self();
  if (declare.exclusive != 0) wanted.exclusive_to = link_.id;
  if (!passes(link_.check_queue(Right::any, wanted.name))) return;
  broker_.warnings.check_arguments("queue", declare.arguments);
  if (!wanted.owner && !arguments->drops_head && (arguments->max_length > 0U || arguments->max_bytes > 0U))
    broker_.warnings.ignored(
        "that 'reject-publish' exempts unacknowledged messages: they count towards the limits of a "
        "replicated queue");
  // Without a key of its own, the default exchange gives a dead letter to the queue that its first key names.
  if (arguments->dead_exchange &&
      !passes(link_.check_publishing(*arguments->dead_exchange, arguments->dead_key.value_or("any queue"))))
    return;
  begin([=](Channel& self) {
    self.broker_.admin.declare(wanted, self.link_.id, self.step<StorePtr>(describe));
  });
}

void Channel::describe_queue(const StorePtr& store, bool nowait, bool passive) {
  last_queue_ = store->record().name;
  if (nowait) return hold_.reset();
  const auto reply = step<std::uint64_t>([](Channel& self, std::uint64_t waiting) {
    const std::string& name = self.last_queue_;
    self.answer(AMQP_QUEUE_DECLARE_OK_METHOD,
                amqp_queue_declare_ok_t{raw(visible(name)), as_count(waiting),
                                        as_count(self.broker_.census.count(name))});
  });
  // A declaration has succeeded even if another client has deleted the queue since.
  store->count([reply, store, passive](const Outcome<std::uint64_t>& waiting) {
    const bool was_deleted = !waiting && (waiting.error().code == AMQP_NOT_FOUND || store->is_deleted());
    reply(was_deleted && !passive ? Outcome<std::uint64_t>{std::uint64_t{0}} : waiting);
  });
}

template <class Fields>
std::optional<Binding> Channel::read_binding(const Fields& fields) {
  const auto name = queue_name(fields.queue, Right::write);
  if (!name || !passes(link_.check_exchange(Right::read, scoped(fields.exchange)))) return std::nullopt;
  const bool implied_key = fields.queue.len == 0 && fields.routing_key.len == 0;
  return Binding{.exchange = scoped(fields.exchange),
                 .queue = *name,
                 .key = std::string{implied_key ? visible(*name) : view(fields.routing_key)},
                 .arguments = comparable_arguments(fields.arguments)};
}

template <class Fields>
std::optional<Binding> Channel::read_exchange_binding(const Fields& fields) {
  const Binding binding{0,
                        0,
                        scoped(fields.source),
                        scoped(fields.destination),
                        copy(fields.routing_key),
                        comparable_arguments(fields.arguments),
                        true};
  const bool allowed = passes(link_.check_exchange(Right::read, binding.exchange)) &&
                       passes(link_.check_exchange(Right::write, binding.queue));
  return allowed ? std::optional{binding} : std::nullopt;
}

void Channel::bind(const amqp_exchange_bind_t& request) {
  const Reply<> reply =
      answer_when_done<amqp_exchange_bind_ok_t>(AMQP_EXCHANGE_BIND_OK_METHOD, request.nowait != 0);
  if (const std::optional<Binding> binding = read_exchange_binding(request))
    begin([=](Channel& self) { self.broker_.exchanges.connect(*binding, reply); });
}

void Channel::unbind(const amqp_exchange_unbind_t& request) {
  const Reply<> reply =
      answer_when_done<amqp_exchange_unbind_ok_t>(AMQP_EXCHANGE_UNBIND_OK_METHOD, request.nowait != 0);
  if (const std::optional<Binding> binding = read_exchange_binding(request))
    begin([=](Channel& self) { self.broker_.exchanges.unbind(*binding, reply); });
}

void Channel::bind(const amqp_queue_bind_t& request) {
  const std::optional<Binding> binding = read_binding(request);
  if (!binding) return;
  const Reply<> reply =
      answer_when_done<amqp_queue_bind_ok_t>(AMQP_QUEUE_BIND_OK_METHOD, request.nowait != 0);
  const auto found = step<QueueRecord>([=](Channel& self, const QueueRecord& queue) {
    if (self.passes(self.broker_.admin.check_owner(queue, self.link_.id)))
      self.broker_.exchanges.bind(*binding, queue, reply);
  });
  begin([=](Channel& self) { self.broker_.queues.find(binding->queue, found); });
}

void Channel::unbind(const amqp_queue_unbind_t& request) {
  const std::optional<Binding> binding = read_binding(request);
  if (!binding) return;
  const QueueRecord* queue = broker_.catalog.queue(binding->queue);
  if (queue && !passes(broker_.admin.check_owner(*queue, link_.id))) return;
  const Reply<> reply = answer_when_done<amqp_queue_unbind_ok_t>(AMQP_QUEUE_UNBIND_OK_METHOD, false);
  begin([=](Channel& self) { self.broker_.exchanges.unbind(*binding, reply); });
}

void Channel::purge(const amqp_queue_purge_t& request) {
  const auto reply = step<std::uint64_t>([nowait = request.nowait != 0](Channel& self, std::uint64_t count) {
    self.answer(AMQP_QUEUE_PURGE_OK_METHOD, amqp_queue_purge_ok_t{as_count(count)}, nowait);
  });
  if (const auto name = queue_name(request.queue, Right::read))
    with_store(*name, [reply](Channel&, const StorePtr& store) { store->purge(reply); });
}

void Channel::delete_queue(const amqp_queue_delete_t& request) {
  const auto reply = step<std::uint64_t>([nowait = request.nowait != 0](Channel& self, std::uint64_t count) {
    self.answer(AMQP_QUEUE_DELETE_OK_METHOD, amqp_queue_delete_ok_t{as_count(count)}, nowait);
  });
  const QueueAdmin::Conditions conditions{request.if_unused != 0, request.if_empty != 0};
  if (const auto name = queue_name(request.queue, Right::both))
    begin([=](Channel& self) { self.broker_.admin.remove(*name, self.link_.id, conditions, reply); });
}

void Channel::set_qos(const amqp_basic_qos_t& qos) {
  if (qos.prefetch_size != 0) return fail(not_offered("prefetch_size is"));
  consumers_->set_prefetch(qos.prefetch_count, qos.global != 0);
  answer(AMQP_BASIC_QOS_OK_METHOD, amqp_basic_qos_ok_t{});
}

// A client that subscribes in an endless loop is stopped by a missing answer. Its consumers go on working.
void Channel::consume(const amqp_basic_consume_t& request) {
  const bool for_replies = view(request.queue) == direct_reply_queue;
  const auto name = for_replies ? link_.new_queue_name() : queue_name(request.queue, Right::read);
  if (!name) return;
  if (find_field(request.arguments, "x-stream-offset") != nullptr)
    return fail({AMQP_PRECONDITION_FAILED, "the consumer argument 'x-stream-offset' is not offered"});
  broker_.warnings.check_arguments("consumer", request.arguments);
  const amqp_field_value_t* priority = find_field(request.arguments, "x-priority");
  const Subscribe wanted{
      *name,
      request.consumer_tag.len > 0 ? copy(request.consumer_tag) : "amq.ctag-" + std::to_string(random_id()),
      request.no_ack != 0,
      request.exclusive != 0,
      request.nowait != 0,
      priority ? integer_of(*priority).value_or(0) : 0};
  if (for_replies) return subscribe_to_replies(wanted);
  if (consumers_->size() < consumers_max) return subscribe(wanted);
  if (wanted.nowait || held_back_)
    return fail({AMQP_RESOURCE_ERROR, "a channel has at most 65,536 consumers"});
  held_back_ = wanted;
}

// Replies go through a queue that lives as long as this consumer.
void Channel::subscribe_to_replies(const Subscribe& request) {
  if (!request.no_ack) return fail({AMQP_PRECONDITION_FAILED, "reply consumer cannot acknowledge"});
  if (consumers_->has(reply_tag_)) return fail({AMQP_PRECONDITION_FAILED, "reply consumer already set"});
  reply_tag_ = request.tag;
  publisher_->set_reply_queue(std::string{visible(request.queue)});
  const QueueRecord queue{
      .name = request.queue, .auto_delete = true, .owner = broker_.catalog.self(), .exclusive_to = link_.id};
  const auto declared =
      step<StorePtr>([request](Channel& self, const StorePtr&) { self.subscribe(request); });
  begin([=](Channel& self) { self.broker_.admin.declare(queue, self.link_.id, declared); });
}

void Channel::subscribe(const Subscribe& request) {
  if (consumers_->has(request.tag))
    return fail({AMQP_NOT_ALLOWED, named("attempt to reuse consumer tag", request.tag)});
  with_store(request.queue, [request](Channel& self, const StorePtr& store) {
    self.subscribing_ = store;
    const Ranking::Priority priority = self.broker_.effective_priority(store->record(), request.priority);
    const auto counted = [request, priority, queue = store->record(), weak = self.weak_from_this(),
                          &broker = self.broker_](const Outcome<>& added) {
      const auto channel = weak.lock();
      if (!channel || channel->state_ != State::open)
        return added ? broker.admin.end_consumer(queue, nullptr) : void();
      if (!channel->passes(added)) return;
      channel->consumers_->add(
          {request.tag, std::exchange(channel->subscribing_, nullptr), request.no_ack, 0, priority},
          [request, owner = channel.get()] {
            owner->answer(AMQP_BASIC_CONSUME_OK_METHOD, amqp_basic_consume_ok_t{raw(request.tag)},
                          request.nowait);
          });
    };
    self.broker_.census.add(store->record(),
                            {request.exclusive, priority, self.consumers_->asks_in_batches(request.no_ack)},
                            counted);
  });
}

void Channel::cancel(const amqp_basic_cancel_t& request) {
  const std::string tag = copy(request.consumer_tag);
  consumers_->cancel(tag);
  if (tag == reply_tag_) publisher_->set_reply_queue({});
  begin([tag, nowait = request.nowait != 0](Channel& self) {
    self.answer(AMQP_BASIC_CANCEL_OK_METHOD, amqp_basic_cancel_ok_t{raw(tag)}, nowait);
    if (self.held_back_ && self.consumers_->size() < consumers_max)
      self.subscribe(*std::exchange(self.held_back_, std::nullopt));
  });
}

void Channel::get(const amqp_basic_get_t& request) {
  const auto reply = step<Taken>([no_ack = request.no_ack != 0](Channel& self, const Taken& taken) {
    self.consumers_->hand_over(taken, no_ack, [&self] { self.hold_.reset(); });
  });
  const auto name = queue_name(request.queue, Right::read);
  if (!name) return;
  link_.send_late_acks(*name);
  with_store(*name, [reply](Channel& self, const StorePtr& store) {
    store->get(self.link_.take_late_acks(), reply);
  });
}

void Channel::recover(bool requeue, bool nowait) {
  if (!requeue) return fail(not_offered("basic.recover with requeue=false is"));
  consumers_->recover();
  answer(AMQP_BASIC_RECOVER_OK_METHOD, amqp_basic_recover_ok_t{}, nowait);
}

}  // namespace boato::gateway::amqp
