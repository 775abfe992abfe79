// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/publisher.hpp"

#include <charconv>

namespace boato::gateway::amqp {

Publisher::Publisher(ChannelPort port)
    : port_{std::move(port)},
      poster_{port_.link.broker.make_poster({[this](bool full) { on_waiting(full); },
                                             [this] {
                                               port_.link.set_blocked(false);
                                               hold_.reset();
                                               post_committed();
                                             }})} {}

void Publisher::on_publish(const amqp_basic_publish_t& publish) {
  if (publish.immediate != 0) return port_.fail({AMQP_NOT_IMPLEMENTED, "immediate=true is not offered"});
  message_ = {copy(publish.exchange), copy(publish.routing_key)};
  const Outcome<> allowed = port_.link.check_publishing(message_.exchange, message_.routing_key);
  if (!allowed) return port_.fail(allowed.error());
  mandatory_ = publish.mandatory != 0;
  stage_ = Stage::header;
}

void Publisher::on_content(const Frame& frame) {
  if (stage_ != (frame.type == AMQP_FRAME_HEADER ? Stage::header : Stage::body))
    return port_.fail({AMQP_UNEXPECTED_FRAME, "a content frame is out of order"});
  if (stage_ == Stage::header) {
    if (const auto read = on_header(frame.payload); !read)
      return read.error().code == AMQP_CONTENT_TOO_LARGE
                 ? port_.link.fail(read.error(), AMQP_BASIC_PUBLISH_METHOD)
                 : port_.fail(read.error());
  } else if (frame.payload.size() > body_size_ - message_.body.size()) {
    return port_.fail({AMQP_FRAME_ERROR, "a body is longer than its header says"});
  } else {
    message_.body += frame.payload;
    port_.link.memory.buffers.add(frame.payload.size());
  }
  if (message_.body.size() == body_size_) complete();
}

Outcome<> Publisher::on_header(std::string_view payload) {
  Link& link = port_.link;
  Pool pool;
  const auto header = decode_header(pool, payload);
  if (!header) return header.error();
  if (const std::size_t most = link.broker.body_max(); header->body_size > most)
    return Refusal{AMQP_CONTENT_TOO_LARGE, "the message has " + std::to_string(header->body_size) +
                                               " bytes, at most " + std::to_string(most) +
                                               " are allowed (amqp.body_max)"};
  if (link.incomplete_bytes > link.broker.limits.held_max)
    return Refusal{AMQP_RESOURCE_ERROR, "too many incomplete messages"};
  const amqp_basic_properties_t& properties = header->properties;
  if ((properties._flags & AMQP_BASIC_USER_ID_FLAG) != 0 &&
      view(properties.user_id) != link.client().user().name)
    return Refusal{AMQP_PRECONDITION_FAILED, named("the property user_id", view(properties.user_id)) +
                                                 " is not the user who logged in"};
  if ((properties._flags & AMQP_BASIC_EXPIRATION_FLAG) != 0) {
    const std::string_view text = view(properties.expiration);
    std::uint64_t milliseconds = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), milliseconds);
    if (error != std::errc{} || end != text.end())
      return Refusal{AMQP_PRECONDITION_FAILED, named("invalid expiration", text)};
    message_.ttl = ttl_from_ms(milliseconds);
  }
  auto addressing = read_addressing(*header, reply_queue_);
  if (!addressing) return addressing.error();
  for (const std::string& key : addressing->further_keys)
    if (auto allowed = link.check_publishing(message_.exchange, key); !allowed) return allowed;
  further_keys_ = std::move(addressing->further_keys);
  message_.properties = std::move(addressing->properties);
  body_size_ = header->body_size;
  link.incomplete_bytes += body_size_ + message_.properties.size();
  link.memory.buffers.add(message_.properties.size());
  stage_ = Stage::body;
  return {};
}

void Publisher::end_body() {
  port_.link.incomplete_bytes -= body_size_ + message_.properties.size();
  port_.link.memory.buffers.remove(message_.body.size() + message_.properties.size());
}

void Publisher::complete() {
  end_body();
  ++port_.link.broker.context.counts.messages_in;
  stage_ = Stage::idle;
  Posting posting{port_.link.host(), std::exchange(message_, {}), std::exchange(further_keys_, {})};
  if (transactional_) return keep(std::move(posting));
  if (confirming_) confirms_.push_back(Confirm::open);
  tag_ = confirming_ ? confirmed_ + confirms_.size() : 0;
  Link& link = port_.link;
  const Done done = [weak = weak_from_this(), tag = tag_, work = link.pending(),
                     &counts = link.broker.context.counts](const Result<void>& receipt) {
    if (const auto self = weak.lock()) return self->on_receipt(tag, receipt);
    if (!receipt && tag == 0) ++counts.drops[std::string{to_string(receipt.error().code)}];
  };
  poster_->post(std::move(posting), std::bind_front(&Publisher::on_routed, this), done);
}

void Publisher::keep(Posting posting) {
  poster_->prepare(std::move(posting), [this](Outcome<Posting> routed) {
    if (!routed) return port_.fail(routed.error());
    std::size_t size = sizeof(Uncommitted) + routed->message.size();
    for (const auto* names : {&routed->further_keys, &*routed->queues})
      for (const std::string& name : *names) size += sizeof(std::string) + name.size();
    port_.link.memory.state.add(size);
    uncommitted_.push_back({std::move(*routed), mandatory_, size});
  });
}

void Publisher::commit(const Done& done) {
  on_committed_ = after_all(uncommitted_.size(), done);
  post_committed();
}

void Publisher::post_committed() {
  if (!on_committed_ || std::exchange(posting_, true)) return;
  while (poster_->idle() && !uncommitted_.empty()) {
    Uncommitted next = std::move(uncommitted_.front());
    uncommitted_.pop_front();
    port_.link.memory.state.remove(next.bytes);
    mandatory_ = next.mandatory;
    poster_->post(std::move(next.posting), std::bind_front(&Publisher::on_routed, this), on_committed_);
  }
  if (uncommitted_.empty()) on_committed_ = nullptr;
  posting_ = false;
}

void Publisher::rollback() {
  for (const Uncommitted& each : std::exchange(uncommitted_, {})) port_.link.memory.state.remove(each.bytes);
}

void Publisher::on_routed(const Outcome<std::size_t>& queues, const Message& message) {
  if (!queues) return port_.fail(queues.error());
  if (*queues > 0) return;
  if (!mandatory_) return void(++port_.link.broker.context.counts.drops["unroutable"]);
  port_.link.send(
      port_.number, AMQP_BASIC_RETURN_METHOD,
      amqp_basic_return_t{AMQP_NO_ROUTE, raw("NO_ROUTE"), raw(message.exchange), raw(message.routing_key)},
      &message);
}

void Publisher::on_waiting(bool full) {
  Link& link = port_.link;
  if (!hold_) hold_ = link.hold();
  if (full && Clock::now() - *link.held_since() > std::chrono::seconds{1}) link.set_blocked(true);
}

// Without confirms, only closing can tell the client of a failure. One queue that is full or gone is no
// reason for it.
void Publisher::on_receipt(std::uint64_t tag, const Result<void>& receipt) {
  Context& context = port_.link.broker.context;
  if (tag == 0) {
    if (receipt) return;
    ++context.counts.drops[std::string{to_string(receipt.error().code)}];
    if (!concerns_one_queue(receipt.error()))
      port_.link.fail(refusal_for(receipt.error()), AMQP_BASIC_PUBLISH_METHOD);
    return;
  }
  confirms_[tag - confirmed_ - 1] = receipt ? Confirm::ack : Confirm::nack;
  if (!std::exchange(flush_due_, true))
    context.loop.defer(while_alive(this, [](Publisher& self) { self.flush(); }));
}

void Publisher::flush() {
  flush_due_ = false;
  while (stage_ != Stage::stopped && !confirms_.empty() && confirms_.front() != Confirm::open) {
    const Confirm verdict = confirms_.front();
    const std::uint64_t first = confirmed_ + 1;
    for (; !confirms_.empty() && confirms_.front() == verdict; confirms_.pop_front()) ++confirmed_;
    const int multiple = confirmed_ > first ? 1 : 0;
    if (verdict == Confirm::nack)
      port_.link.send(port_.number, AMQP_BASIC_NACK_METHOD, amqp_basic_nack_t{confirmed_, multiple, 0});
    else
      port_.link.send(port_.number, AMQP_BASIC_ACK_METHOD, amqp_basic_ack_t{confirmed_, multiple});
  }
}

void Publisher::stop() {
  rollback();
  if (stage_ == Stage::body) end_body();
  if (const std::size_t lacking = poster_->cancel(); lacking > 0 && tag_ == 0)
    port_.link.broker.context.counts.drops["closed"] += lacking;
  flush();
  stage_ = Stage::stopped;
  static_cast<void>(std::exchange(message_, {}));  // an assignment would keep the capacity
  hold_.reset();
}

}  // namespace boato::gateway::amqp
