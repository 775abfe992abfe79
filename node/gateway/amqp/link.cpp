// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/link.hpp"

namespace boato::gateway::amqp {

struct Link::Epoch {
  ~Epoch() {
    if (on_end) inbox->post(std::move(on_end));
  }

  std::shared_ptr<Inbox> inbox;
  Loop::Task on_end;
};

Link::Link(Broker& shared, std::shared_ptr<Client> client)
    : broker{shared},
      id{shared.admin.begin_connection()},
      name_stem{"amq.gen-" + std::to_string(random_id()) + '-'},
      frame_max{Client::bytes_before_login_max / 2},
      client_{std::move(client)} {}

void Link::send_frames(std::uint16_t channel, amqp_method_number_t method, void* fields,
                       const Message* content) {
  std::string out;
  out.reserve(128 + (content ? content->size() : 0));
  append_method(out, channel, method, fields);
  if (content) append_content(out, channel, content->properties, content->body, frame_max);
  client_->write(out);
  has_sent_ = true;
}

void Link::send_heartbeat() {
  std::string out;
  append_frame(out, {AMQP_FRAME_HEARTBEAT, 0, {}});
  client_->write(out);
}

void Link::fail(const Refusal& why, amqp_method_number_t method) {
  const std::string text = reply_text(why);
  send(0, AMQP_CONNECTION_CLOSE_METHOD,
       amqp_connection_close_t{static_cast<std::uint16_t>(why.code), raw(text),
                               static_cast<std::uint16_t>(method >> 16), static_cast<std::uint16_t>(method)});
  client_->close(text);
}

void Link::set_blocked(bool blocked) {
  if (std::exchange(blocked_, blocked) == blocked || !hears_blocked) return;
  if (blocked)
    send(0, AMQP_CONNECTION_BLOCKED_METHOD,
         amqp_connection_blocked_t{raw("a queue takes no messages for now")});
  else
    send(0, AMQP_CONNECTION_UNBLOCKED_METHOD, amqp_connection_unblocked_t{});
}

Link::Hold Link::hold() {
  if (holds_++ == 0) held_since_ = Clock::now();
  client_->set_reading(false);
  return {this, [](Link* link) {
            if (--link->holds_ == 0) link->client_->set_reading(true);
          }};
}

Link::Pending Link::pending() {
  if (!epoch_) epoch_ = std::make_shared<Epoch>();
  return epoch_;
}

Done Link::pending_done() {
  return [work = pending()](const Result<void>&) {};
}

void Link::after_pending(Loop::Task task) {
  if (epoch_.use_count() <= 1) return task();
  epoch_->inbox = broker.context.loop.inbox();
  epoch_->on_end = std::move(task);
  epoch_.reset();
}

Outcome<> Link::check(Right right, std::string_view kind, std::string_view name) const {
  const User& user = client_->user();
  const bool reads = right != Right::write && user.may_read(name),
             writes = right != Right::read && user.may_write(name);
  if (right == Right::both ? reads && writes : reads || writes) return {};
  return Refusal{AMQP_ACCESS_REFUSED,
                 "access to " + named(kind, name) + named(" refused for user", user.name)};
}

Outcome<> Link::check_queue(Right right, std::string_view name) const {
  Outcome<> allowed = check(right, "queue", name);
  if (allowed) return allowed;
  const QueueRecord* queue = broker.catalog.queue(name);
  const bool own = name.starts_with(name_stem) ||
                   (queue && queue->exclusive_to == id && queue->owner == broker.catalog.self());
  return own ? Outcome<>{} : allowed;
}

Outcome<> Link::check_exchange(Right right, std::string_view name) const {
  return check(right, "exchange", name);
}

}  // namespace boato::gateway::amqp
