// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/inbound.hpp"

#include "node/gateway/amqp/v1/conversion.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

constexpr int sender_credit = 1024;

}  // namespace

Inbound::Inbound(LinkPort port, std::optional<Address> address)
    : port_{std::move(port)},
      address_{std::move(address)},
      poster_{port_.caller.broker.make_poster({[this](bool) {
                                                 if (!hold_) hold_ = port_.caller.hold();
                                               },
                                               [this] { hold_.reset(); }, &port_.caller.no_local_queues})} {
  pn_link_flow(port_.link, sender_credit);
}

Inbound::~Inbound() {
  static_cast<void>(take_input());
  if (const std::size_t lacking = poster_->cancel(); lacking > 0)
    port_.caller.broker.context.counts.drops["closed"] += lacking;
}

std::string Inbound::take_input() {
  port_.caller.incomplete_bytes -= input_.size();
  port_.caller.memory.buffers.remove(input_.size());
  ++unsettled_;
  return std::exchange(input_, {});
}

void Inbound::on_delivery(pn_delivery_t* delivery, std::string_view payload) {
  if (!pn_delivery_readable(delivery)) return;
  Caller& caller = port_.caller;
  if (pn_delivery_aborted(delivery)) {
    static_cast<void>(take_input());
    return settle(delivery, 0);
  }
  const std::size_t had = input_.size(), fresh = payload.size();
  if (had + fresh > size_max(caller.broker))
    return port_.fail({AMQP_CONTENT_TOO_LARGE, "the message exceeds amqp.body_max"});
  if (caller.incomplete_bytes > had + caller.broker.limits.held_max)
    return port_.fail({AMQP_RESOURCE_ERROR, "too many incomplete messages"});
  input_ += payload;
  caller.incomplete_bytes += fresh;
  caller.memory.buffers.add(fresh);
  if (pn_delivery_partial(delivery)) return;
  pn_link_advance(port_.link);
  post(delivery, take_input());
}

Outcome<Inbound::Addressed> Inbound::posting_of(std::string_view encoded) const {
  auto converted = read_message(encoded);
  if (!converted) return converted.error();
  const std::optional<Address> address =
      address_ ? address_ : read_address(converted->to, converted->is_for_topic);
  if (!address) return Refusal{AMQP_INVALID_PATH, named("the message has no valid address in", "to")};
  Message& message = converted->message;
  message.exchange = address->exchange;
  message.routing_key = address->key.value_or(converted->subject.substr(0, short_string_max));
  Caller& caller = port_.caller;
  if (message.body.size() > caller.broker.body_max())
    return Refusal{AMQP_CONTENT_TOO_LARGE, "the body exceeds amqp.body_max"};
  if (!converted->user.empty() && converted->user != caller.client().user().name)
    return Refusal{AMQP_ACCESS_REFUSED,
                   named("the user ID", converted->user) + " is not the user who logged in"};
  if (const auto allowed = caller.check_publishing(message.exchange, message.routing_key); !allowed)
    return allowed.error();
  if (converted->asks_for_delay)
    caller.broker.warnings.ignored("the annotations 'x-opt-delivery-time' and 'x-opt-delivery-delay'");
  return Addressed{{caller.host(), std::move(message)}, address->is_topic};
}

void Inbound::post(pn_delivery_t* delivery, std::string_view encoded) {
  auto posting = posting_of(encoded);
  if (!posting) return reject(delivery, posting.error(), "refused");
  Counts& counts = port_.caller.broker.context.counts;
  ++counts.messages_in;
  const bool is_answered = !pn_delivery_settled(delivery);
  const auto outcome = std::make_shared<std::uint64_t>(PN_ACCEPTED);
  const auto routed = [=, this, &counts, is_for_topic = posting->is_for_topic](
                          const Outcome<std::size_t>& queues, const Message&) {
    if (!queues) return reject(delivery, queues.error(), "refused");
    if (*queues > 0 || is_for_topic) return;
    *outcome = PN_RELEASED;
    if (!is_answered) ++counts.drops["unroutable"];
  };
  const auto done = [=, &counts, weak = weak_from_this(),
                     work = port_.caller.pending()](const Result<void>& receipt) {
    const auto self = weak.lock();
    if (self && receipt) self->settle(delivery, *outcome);
    if (receipt) return;
    const std::string cause{to_string(receipt.error().code)};
    if (!self) return void(counts.drops[cause] += is_answered ? 0 : 1);
    self->reject(delivery, refusal_for(receipt.error()),
                 concerns_one_queue(receipt.error()) ? cause : "refused");
  };
  poster_->post(std::move(posting->posting), routed, done);
}

// Only closing the link can tell a client that wants no outcome. One queue that is full or gone is no reason
// for it.
void Inbound::reject(pn_delivery_t* delivery, const Refusal& why, std::string_view drop) {
  const bool is_answered = !pn_delivery_settled(delivery);
  set_condition(pn_disposition_condition(pn_delivery_local(delivery)), why);
  settle(delivery, PN_REJECTED);
  if (is_answered) return;
  ++port_.caller.broker.context.counts.drops[std::string{drop}];
  if (drop == "refused") port_.fail(why);
}

void Inbound::settle(pn_delivery_t* delivery, std::uint64_t outcome) {
  if (outcome != 0) pn_delivery_update(delivery, outcome);
  pn_delivery_settle(delivery);
  --unsettled_;
  if (const int spent = sender_credit - pn_link_credit(port_.link) - unsettled_; spent >= sender_credit / 4)
    pn_link_flow(port_.link, spent);
  port_.flush();
}

}  // namespace boato::gateway::amqp::v1
