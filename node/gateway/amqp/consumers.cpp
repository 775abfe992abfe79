// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/consumers.hpp"

namespace boato::gateway::amqp {
namespace {

constexpr std::size_t feed_footprint = 4096;

std::size_t consumer_footprint(const std::string& tag) { return 256 + 2 * tag.size(); }

}  // namespace

void Consumers::set_prefetch(std::uint16_t count, bool whole_channel) {
  (whole_channel || port_.link.prefetch_is_for_channel ? channel_prefetch_ : consumer_prefetch_) = count;
  wake();
}

bool Consumers::asks_in_batches(bool no_ack) const {
  const auto is_large = [](std::size_t prefetch) {
    return prefetch == 0 || prefetch > Feed::standing_window_max;
  };
  return no_ack || (is_large(consumer_prefetch_) && is_large(channel_prefetch_));
}

void Consumers::add(Consumer consumer, std::function<void()> started) {
  const std::string tag = consumer.tag;
  const StorePtr store = consumer.store;
  std::shared_ptr<Feed>& feed = feeds_[store.get()];
  port_.link.memory.state.add(consumer_footprint(tag) + (feed ? 0 : feed_footprint));
  const bool is_first = !feed;
  if (is_first)
    feed = std::make_shared<Feed>([store](const TapOptions& options) { return store->tap(options); },
                                  port_.link.feed_options(store->record()), [this] { wake(); },
                                  [this, key = store.get()] { revoke(key); });
  consumer.prefetch = consumer.no_ack ? 0U : consumer_prefetch_;
  consumer.feed = feed;
  feed->add(consumers_[tag] = std::make_shared<Consumer>(std::move(consumer)));
  feed->refill(room());
  starting_ = feed.get();
  on_started_ = std::move(started);
  is_first ? store->await_limits(while_alive(this, [](Consumers& self) { self.end_start(); })) : end_start();
}

void Consumers::end_start() {
  starting_ = nullptr;
  if (on_started_ && !stopped_) std::exchange(on_started_, nullptr)();
  wake();
}

void Consumers::cancel(const std::string& tag) {
  const auto entry = consumers_.extract(tag);
  if (!entry) return;
  const ConsumerPtr& consumer = entry.mapped();
  const auto feed = feeds_.find(consumer->store.get());
  feed->second->remove(consumer);
  port_.link.memory.state.remove(consumer_footprint(entry.key()) +
                                 (feed->second->empty() ? feed_footprint : 0));
  if (feed->second->empty()) {
    feed->second->close(port_.link.pending_done());
    std::erase(passed_over_, feed->first);
    feeds_.erase(feed);
  }
  port_.link.broker.admin.end_consumer(consumer->store->record(), port_.link.pending());
  wake();
}

// A client that does not understand a cancellation would wait for ever, so its channel is closed.
void Consumers::revoke(const QueueStore* store) {
  std::vector<std::string> tags;
  for (const auto& [tag, consumer] : consumers_)
    if (consumer->store.get() == store) tags.push_back(tag);
  if (tags.empty()) return;
  end_start();
  if (!port_.link.hears_cancel)
    return port_.fail({AMQP_NOT_FOUND, named("queue", store->record().name) + " was deleted"});
  for (const std::string& tag : tags) {
    cancel(tag);
    port_.link.send(port_.number, AMQP_BASIC_CANCEL_METHOD, amqp_basic_cancel_t{raw(tag), 1});
  }
}

void Consumers::check_rights() {
  for (const auto& [store, feed] : feeds_)
    if (const auto allowed = port_.link.check_queue(Link::Right::read, store->record().name); !allowed)
      return port_.fail(allowed.error());
}

void Consumers::wake() {
  if (feeds_.empty() || std::exchange(pump_due_, true)) return;
  port_.link.broker.context.loop.defer(while_alive(this, [](Consumers& self) { self.pump(); }));
}

std::size_t Consumers::room() const {
  if (prefetched_ > 0 && port_.link.memory.is_full(port_.link.memory.unacked)) return 0;
  if (channel_prefetch_ == 0) return Feed::unlimited;
  return channel_prefetch_ - std::min<std::size_t>(channel_prefetch_, prefetched_);
}

void Consumers::pump() {
  pump_due_ = false;
  const Link& link = port_.link;
  const bool may_serve = serve_passed_over();
  for (std::size_t idle = 0; may_serve && idle < feeds_.size() &&
                             settling_bytes_ < link.broker.limits.buffered_max &&
                             !link.client().congested();) {
    auto turn = feeds_.upper_bound(last_served_);
    if (turn == feeds_.end()) turn = feeds_.begin();
    last_served_ = turn->first;
    idle = serve(*turn->second) ? 0 : idle + 1;
  }
  bool has_surplus = false;
  for (const auto& [store, feed] : feeds_) {
    feed->refill(room());
    has_surplus = has_surplus || feed->has_surplus(room());
  }
  if (has_surplus && !surplus_timer_)
    surplus_timer_ = link.broker.context.loop.after(Feed::surplus_kept_for, [this, tag = last_tag_] {
      surplus_timer_.reset();
      if (tag == last_tag_) give_back_surplus();
      wake();
    });
}

void Consumers::give_back_surplus() {
  for (const auto& [store, feed] : feeds_) {
    if (!feed->has_surplus(room())) continue;
    feed->give_back_surplus(room(), port_.link.pending_done());
    if (std::ranges::count(passed_over_, store) == 0) passed_over_.push_back(store);
  }
}

// The queue of the last acknowledgement answers first, and would always get the room. A queue that had to
// give a message back therefore gets a moment to send it again. False: the other queues must wait for that.
bool Consumers::serve_passed_over() {
  for (; !passed_over_.empty() && room() > 0; passed_over_.pop_front()) {
    if (!serve(*feeds_.at(passed_over_.front()))) {
      if (!turn_timer_)
        turn_timer_ = port_.link.broker.context.loop.after(std::chrono::milliseconds{100}, [this] {
          turn_timer_.reset();
          if (!passed_over_.empty()) passed_over_.pop_front();
          wake();
        });
      return false;
    }
    turn_timer_.reset();
  }
  return true;
}

bool Consumers::serve(Feed& feed) {
  if (&feed == starting_) return false;
  auto turn = feed.next(room());
  if (!turn.first) return false;
  const auto send = [this, name = turn.second->tag](std::uint64_t tag, bool redelivered,
                                                    const Message& message) {
    port_.link.send(port_.number, AMQP_BASIC_DELIVER_METHOD,
                    amqp_basic_deliver_t{raw(name), tag, redelivered ? 1 : 0, raw(message.exchange),
                                         raw(message.routing_key)},
                    &message);
  };
  const bool no_ack = turn.second->no_ack;
  deliver({std::move(turn.first), std::move(turn.second)}, no_ack, send, [] {});
  return true;
}

void Consumers::hand_over(const Taken& taken, bool no_ack, const std::function<void()>& sent) {
  const auto send_empty = [this, sent] {
    port_.link.send(port_.number, AMQP_BASIC_GET_EMPTY_METHOD, amqp_basic_get_empty_t{raw("")});
    sent();
  };
  if (!taken.delivery) return send_empty();
  const auto waiting = static_cast<std::uint32_t>(std::min<std::uint64_t>(taken.waiting, UINT32_MAX));
  const auto send = [this, sent, waiting](std::uint64_t tag, bool redelivered, const Message& message) {
    port_.link.send(port_.number, AMQP_BASIC_GET_OK_METHOD,
                    amqp_basic_get_ok_t{tag, redelivered ? 1 : 0, raw(message.exchange),
                                        raw(message.routing_key), waiting},
                    &message);
    sent();
  };
  deliver({taken.delivery, nullptr}, no_ack, send, send_empty);
}

// A message without acknowledgement is settled first. It is not sent if its lease has passed to another
// consumer.
void Consumers::deliver(Unacked unacked, bool no_ack, const Send& send,
                        const std::function<void()>& on_lost) {
  Counts& counts = port_.link.broker.context.counts;
  Delivery& delivery = *unacked.delivery;
  const bool redelivered = delivery.earlier_tries() > 0;
  Message content = delivery.message();
  if (delivery.queue().arguments.keeps_keys()) take_hidden_keys(content);
  if (redelivered && delivery.queue().counts_deliveries)
    set_delivery_count(content, delivery.earlier_tries());
  if (!no_ack) {
    ++counts.messages_out;
    port_.link.memory.unacked.add(weight_of(delivery));
    if (unacked.consumer) ++prefetched_;
    unacked_.emplace_hint(unacked_.end(), ++last_tag_, std::move(unacked));
    return send(last_tag_, redelivered, content);
  }
  const auto message = std::make_shared<const Message>(std::move(content));
  settling_bytes_ += message->size();
  delivery.ack([weak = weak_from_this(), &counts, send, on_lost, message, redelivered,
                work = port_.link.pending()](const Result<void>& acked) {
    const bool fenced = !acked && acked.error().code == Errc::fenced;
    const auto self = weak.lock();
    if (!self || self->stopped_) {
      if (!fenced) ++counts.drops["closed"];
      return;
    }
    self->settling_bytes_ -= message->size();
    self->wake();
    if (fenced) return on_lost();
    ++counts.messages_out;
    send(++self->last_tag_, redelivered, *message);
  });
}

Outcome<> Consumers::settle(std::uint64_t tag, bool multiple, Verdict verdict) {
  const bool all = multiple && tag == 0;
  const auto last = unacked_.find(tag);
  if (!all && last == unacked_.end())
    return Refusal{AMQP_PRECONDITION_FAILED, "unknown delivery tag " + std::to_string(tag)};
  const auto end = all ? unacked_.end() : std::next(last);
  const Done done = port_.link.pending_done();
  for (auto at = multiple ? unacked_.begin() : last; at != end;) {
    auto entry = unacked_.extract(at++);
    if (transactional_) {
      uncommitted_.emplace_back(std::move(entry), verdict);
    } else if (verdict == Verdict::ack && !entry.mapped().consumer) {
      forget(entry.mapped());
      port_.link.ack_later(entry.mapped().delivery);
    } else {
      settle(entry.mapped(), verdict, done);
    }
  }
  wake();
  return {};
}

void Consumers::recover() {
  const Done done = port_.link.pending_done();
  for (const auto& [tag, unacked] : std::exchange(unacked_, {})) settle(unacked, Verdict::requeue, done);
  wake();
}

// A message whose queue was deleted needs no verdict.
void Consumers::commit(const Done& done) {
  const auto verdicts = std::exchange(uncommitted_, {});
  const Done each = [count = after_all(verdicts.size(), done)](const Result<void>& settled) {
    count(settled || settled.error().code == Errc::no_such ? Result<void>{} : settled);
  };
  for (const auto& [entry, verdict] : verdicts) settle(entry.mapped(), verdict, each);
  wake();
}

void Consumers::rollback() {
  for (auto& [entry, verdict] : std::exchange(uncommitted_, {})) unacked_.insert(std::move(entry));
}

void Consumers::forget(const Unacked& unacked) {
  port_.link.memory.unacked.remove(weight_of(*unacked.delivery));
  if (!unacked.consumer) return;
  --prefetched_;
  if (const auto feed = unacked.consumer->feed.lock()) feed->on_settled(unacked.consumer);
}

void Consumers::settle(const Unacked& unacked, Verdict verdict, const Done& done) {
  const DeliveryPtr& delivery = unacked.delivery;
  forget(unacked);
  if (verdict == Verdict::requeue) return delivery->requeue({}, done);
  if (verdict == Verdict::ack) return delivery->ack(done);
  port_.link.broker.dead_letters.reject(delivery, done);
}

void Consumers::cancel_all() {
  while (!consumers_.empty()) cancel(std::string{consumers_.begin()->first});
  rollback();
  recover();
}

void Consumers::stop() {
  stopped_ = true;
  cancel_all();
}

}  // namespace boato::gateway::amqp
