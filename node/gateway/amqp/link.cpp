// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/link.hpp"

namespace boato::gateway::amqp {

void Link::send_frames(std::uint16_t channel, amqp_method_number_t method, void* fields,
                       const Message* content) {
  std::string out;
  out.reserve(128 + (content ? content->size() : 0));
  append_method(out, channel, method, fields);
  if (content) append_content(out, channel, content->properties, content->body, frame_max);
  client().write(out);
  has_sent_ = true;
}

void Link::send_heartbeat() {
  std::string out;
  append_frame(out, {AMQP_FRAME_HEARTBEAT, 0, {}});
  client().write(out);
}

void Link::fail(const Refusal& why, amqp_method_number_t method) {
  const std::string text = reply_text(why);
  send(0, AMQP_CONNECTION_CLOSE_METHOD,
       amqp_connection_close_t{static_cast<std::uint16_t>(why.code), raw(text),
                               static_cast<std::uint16_t>(method >> 16), static_cast<std::uint16_t>(method)});
  client().close(text);
}

void Link::ack_later(const DeliveryPtr& delivery) {
  late_acks_.push_back(delivery);
  if (!ack_timer_)
    ack_timer_ = broker.context.loop.after(std::chrono::milliseconds{5}, [this] { send_late_acks(); });
}

void Link::send_late_acks(std::string_view except) {
  for (const DeliveryPtr& delivery : take_late_acks())
    delivery->queue().name == except ? ack_later(delivery) : delivery->ack(pending_done());
}

std::vector<DeliveryPtr> Link::take_late_acks() {
  ack_timer_.reset();
  return std::exchange(late_acks_, {});
}

void Link::set_blocked(bool blocked) {
  if (std::exchange(blocked_, blocked) == blocked || !hears_blocked) return;
  if (blocked)
    send(0, AMQP_CONNECTION_BLOCKED_METHOD,
         amqp_connection_blocked_t{raw("a queue takes no messages for now")});
  else
    send(0, AMQP_CONNECTION_UNBLOCKED_METHOD, amqp_connection_unblocked_t{});
}

}  // namespace boato::gateway::amqp
