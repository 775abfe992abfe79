// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/outbound.hpp"

#include "node/gateway/amqp/v1/conversion.hpp"
#include "node/gateway/common/fields.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

Feed::Opener opener_of(Loop& loop, const StorePtr& store, const std::optional<Selector>& selector) {
  return [&loop, store, selector](const TapOptions& options) -> std::shared_ptr<Tap> {
    return selector ? std::make_shared<Selection>(loop, store, *selector, options) : store->tap(options);
  };
}

// A consumer that skips messages must make no other consumer wait.
Feed::Options feed_options_of(Caller& caller, const QueueRecord& queue, const SourceOptions& source) {
  Feed::Options options = caller.feed_options(queue);
  if (source.skips_messages()) options.ranking = std::make_shared<Ranking>();
  return options;
}

}  // namespace

Outbound::Outbound(LinkPort port, StorePtr store, const SourceOptions& options)
    : port_{std::move(port)},
      store_{std::move(store)},
      feed_{opener_of(port_.caller.broker.context.loop, store_, options.selector),
            feed_options_of(port_.caller, store_->record(), options), [this] { on_flow(); },
            [this] {
              port_.fail({AMQP_NOT_FOUND, named("queue", store_->record().name) + " was deleted"});
            }} {
  consumer_->priority = options.priority;
  feed_.add(consumer_);
  feed_.refill(room());
}

Outbound::~Outbound() {
  Caller& caller = port_.caller;
  const Done done = caller.pending_done();
  feed_.close(done);
  if (transfer_) caller.memory.buffers.remove(transfer_->encoded.size());
  for (const auto& [delivery, message] : unsettled_) {
    caller.memory.unacked.remove(weight_of(*message));
    message->requeue({}, done);
  }
  caller.broker.admin.end_consumer(store_->record(), caller.pending());
}

void Outbound::on_flow() {
  if (std::exchange(pump_due_, true)) return;
  port_.caller.broker.context.loop.defer(while_alive(this, [](Outbound& self) { self.pump(); }));
}

std::size_t Outbound::room() const {
  const Caller& caller = port_.caller;
  if (!unsettled_.empty() && caller.memory.is_full(caller.memory.unacked)) return 0;
  return static_cast<std::size_t>(std::max(pn_link_credit(port_.link) - (transfer_ ? 1 : 0), 0));
}

// Proton holds the messages for which the session's window has no room.
void Outbound::pump() {
  pump_due_ = false;
  if ((pn_link_state(port_.link) & PN_LOCAL_ACTIVE) == 0) return;
  const Broker& broker = port_.caller.broker;
  while (continue_transfer() && !port_.caller.client().congested() &&
         pn_session_outgoing_bytes(pn_link_session(port_.link)) < broker.limits.buffered_max) {
    const DeliveryPtr message = feed_.next(room()).first;
    if (!message) break;
    begin_transfer(message);
  }
  port_.flush();
  feed_.refill(room());
  if (!feed_.has_surplus(room())) surplus_timer_.reset();
  if (feed_.has_surplus(room()) && !surplus_timer_)
    surplus_timer_ = broker.context.loop.after(Feed::surplus_kept_for, [this] {
      feed_.give_back_surplus(room(), port_.caller.pending_done());
      surplus_timer_.reset();
    });
  if (pn_link_get_drain(port_.link) && pn_link_credit(port_.link) > 0 && !std::exchange(draining_, true))
    check_drained(20);
}

// The last message may still be on its way when the queue is empty. Waiting messages may also be for others.
void Outbound::check_drained(int checks_left) {
  store_->count(while_alive(this, [checks_left](Outbound& self, const Outcome<std::uint64_t>& waiting) {
    const bool is_last = !waiting || *waiting == 0 || checks_left == 0;
    self.drain_timer_ = self.port_.caller.broker.context.loop.after(
        std::chrono::milliseconds{25}, [&self, is_last, checks_left, sent = self.sent_] {
          if (pn_link_get_drain(self.port_.link) && self.room() > 0 &&
              (!is_last || self.feed_.has_buffered() || self.sent_ != sent))
            return self.check_drained(self.sent_ != sent ? checks_left : std::max(checks_left - 1, 0));
          self.draining_ = false;
          if (!self.transfer_) pn_link_drained(self.port_.link);
          self.on_flow();
        });
  }));
}

void Outbound::begin_transfer(const DeliveryPtr& message) {
  std::string tag;
  put_number(tag, ++sent_);
  transfer_ = Transfer{pn_delivery(port_.link, pn_dtag(tag.data(), tag.size())), message,
                       write_message(message->message(), message->earlier_tries())};
  port_.caller.memory.buffers.add(transfer_->encoded.size());
}

// Proton keeps the buffer of each delivery, so it gets a large message in pieces.
bool Outbound::continue_transfer() {
  constexpr std::size_t piece_bytes = std::size_t{16} << 10;
  while (transfer_ && pn_delivery_pending(transfer_->delivery) == 0) {
    const std::string_view piece = std::string_view{transfer_->encoded}.substr(transfer_->sent, piece_bytes);
    port_.engine.on_buffered(transfer_->delivery, piece.size());
    pn_link_send(port_.link, piece.data(), piece.size());
    transfer_->sent += piece.size();
    transfer_->sent < transfer_->encoded.size() ? port_.flush_now() : end_transfer();
  }
  return !transfer_;
}

void Outbound::end_transfer() {
  const Transfer whole = *std::exchange(transfer_, std::nullopt);
  port_.caller.memory.buffers.remove(whole.encoded.size());
  pn_link_advance(port_.link);
  ++port_.caller.broker.context.counts.messages_out;
  if (pn_link_snd_settle_mode(port_.link) == PN_SND_SETTLED) {
    pn_delivery_settle(whole.delivery);
    feed_.on_settled(consumer_);
    return whole.message->ack(port_.caller.pending_done());
  }
  port_.caller.memory.unacked.add(weight_of(*whole.message));
  unsettled_.emplace(whole.delivery, whole.message);
  on_delivery(whole.delivery, {});  // the outcome may have come before the last piece
}

// A client that has not settled the delivery yet learns when the quorum has its outcome.
void Outbound::on_delivery(pn_delivery_t* delivery, std::string_view) {
  const std::uint64_t state = pn_delivery_remote_state(delivery);
  const bool is_settled = pn_delivery_settled(delivery);
  const auto entry = is_settled || (state >= PN_ACCEPTED && state <= PN_MODIFIED)
                         ? unsettled_.extract(delivery)
                         : decltype(unsettled_)::node_type{};
  if (!entry) return;
  port_.caller.memory.unacked.remove(weight_of(*entry.mapped()));
  feed_.on_settled(consumer_);
  settle(entry.mapped(), delivery,
         [=, weak = weak_from_this(), work = port_.caller.pending()](const Result<void>& decided) {
           const auto self = is_settled ? nullptr : weak.lock();
           if (!self) return;
           pn_delivery_update(delivery, decided ? state : PN_RELEASED);
           pn_delivery_settle(delivery);
           self->port_.flush();
         });
  if (is_settled) pn_delivery_settle(delivery);
  on_flow();
}

void Outbound::settle(const DeliveryPtr& message, pn_delivery_t* delivery, const Done& done) {
  const std::uint64_t state = pn_delivery_remote_state(delivery);
  pn_disposition_t* remote = pn_delivery_remote(delivery);
  if (state == PN_ACCEPTED) return message->ack(done);
  if (state == PN_MODIFIED && pn_data_size(pn_disposition_annotations(remote)) > 1)
    port_.caller.broker.warnings.ignored("the annotations of the outcome 'modified'");
  if (state == PN_REJECTED || (state == PN_MODIFIED && pn_disposition_is_undeliverable(remote)))
    return port_.caller.broker.dead_letters.reject(message, done);
  if (state == PN_RELEASED || (state == PN_MODIFIED && !pn_disposition_is_failed(remote)))
    return message->release(done);
  message->requeue({}, done);
}

}  // namespace boato::gateway::amqp::v1
