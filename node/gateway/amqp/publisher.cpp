// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/publisher.hpp"

#include <charconv>

namespace boato::gateway::amqp {
namespace {

std::vector<std::string> without_repeats(std::vector<std::string> names) {
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

}  // namespace

void Publisher::on_publish(const amqp_basic_publish_t& publish) {
  if (publish.immediate != 0) return port_.fail({AMQP_NOT_IMPLEMENTED, "immediate=true is not offered"});
  message_ = {copy(publish.exchange), copy(publish.routing_key)};
  const Outcome<> allowed = message_.exchange.empty()
                                ? port_.link.check_queue(Link::Right::write, message_.routing_key)
                                : port_.link.check_exchange(Link::Right::write, message_.exchange);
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
  }
  if (message_.body.size() == body_size_) complete();
}

Outcome<> Publisher::on_header(std::string_view payload) {
  Link& link = port_.link;
  Pool pool;
  const auto header = decode_header(pool, payload);
  if (!header) return header.error();
  if (header->body_size > link.broker.limits.payload_max)
    return Refusal{AMQP_CONTENT_TOO_LARGE,
                   "the message has " + std::to_string(header->body_size) + " bytes, at most " +
                       std::to_string(link.broker.limits.payload_max) + " are allowed (limits.payload_max)"};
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
    if (auto allowed = message_.exchange.empty() ? link.check_queue(Link::Right::write, key) : Outcome<>{};
        !allowed)
      return allowed;
  further_keys_ = std::move(addressing->further_keys);
  message_.properties = std::move(addressing->properties);
  body_size_ = header->body_size;
  link.incomplete_bytes += body_size_ + message_.properties.size();
  stage_ = Stage::body;
  return {};
}

void Publisher::complete() {
  port_.link.incomplete_bytes -= body_size_ + message_.properties.size();
  ++port_.link.broker.context.counts.messages_in;
  stage_ = Stage::routing;
  if (confirming_) confirms_.emplace_back();
  tag_ = confirming_ ? confirmed_ + confirms_.size() : 0;
  route(false);
}

Outcome<std::vector<std::string>> Publisher::match() {
  Broker& broker = port_.link.broker;
  std::vector<std::string> names;
  if (message_.exchange.empty()) {
    if (broker.catalog.queue(message_.routing_key) || broker.queues.is_ready(message_.routing_key))
      names.push_back(message_.routing_key);
    for (const std::string& key : further_keys_)
      if (broker.catalog.queue(key) || broker.queues.is_ready(key)) names.push_back(key);
    return without_repeats(std::move(names));
  }
  const ExchangeRecord* exchange = broker.catalog.exchange(message_.exchange);
  if (exchange == nullptr) return Refusal{AMQP_NOT_FOUND, named("no exchange", message_.exchange)};
  if (exchange->internal)
    return Refusal{AMQP_ACCESS_REFUSED, named("exchange", message_.exchange) + " is internal"};
  Pool pool;
  const amqp_table_t headers = exchange->type == ExchangeType::headers
                                   ? decode_properties(pool, message_.properties)->headers
                                   : amqp_table_t{};
  const auto add_matches = [&](std::string_view key) {
    for (const Binding* binding : broker.catalog.routes().match(*exchange, key, headers))
      if (broker.catalog.is_current(*binding)) names.push_back(binding->queue);
  };
  add_matches(message_.routing_key);
  std::ranges::for_each(further_keys_, add_matches);
  return without_repeats(std::move(names));
}

// A message counts as unroutable only if the catalog is known to be current.
void Publisher::route(bool refreshed) {
  Broker& broker = port_.link.broker;
  auto matched = match();
  const bool may_be_native = message_.exchange.empty() && !broker.queues.is_missing(message_.routing_key);
  if (!refreshed && (!matched || (matched->empty() && (may_be_native || !broker.catalog.is_fresh())))) {
    hold_ = port_.link.hold();
    const auto again = while_alive(this, [](Publisher& self, const auto& looked_up) {
      if (self.stage_ != Stage::routing) return;
      if (looked_up || looked_up.error().code == AMQP_NOT_FOUND) return self.route(true);
      if (self.tag_ != 0) ++self.confirms_.back().open;
      self.on_receipt(self.tag_, Error{Errc::no_quorum, looked_up.error().text});
      self.finish();
    });
    return may_be_native ? broker.queues.find(message_.routing_key, again) : broker.catalog.refresh(again);
  }
  if (!matched) return port_.fail(matched.error());
  targets_ = std::move(*matched);
  if (targets_.empty() && mandatory_)
    port_.link.send(port_.number, AMQP_BASIC_RETURN_METHOD,
                    amqp_basic_return_t{AMQP_NO_ROUTE, raw("NO_ROUTE"), raw(message_.exchange),
                                        raw(message_.routing_key)},
                    &message_);
  else if (targets_.empty())
    ++broker.context.counts.drops["unroutable"];
  if (tag_ != 0) confirms_.back().open += targets_.size();
  put_all();
}

void Publisher::put_all() {
  Link& link = port_.link;
  Queues& queues = link.broker.queues;
  for (; !targets_.empty(); targets_.pop_back()) {
    if (!queues.is_ready(targets_.back())) {
      if (!hold_) hold_ = link.hold();
      return queues.find(targets_.back(),
                         while_alive(this, [](Publisher& self, const Outcome<QueueRecord>& found) {
                           if (self.stage_ != Stage::routing) return;
                           if (!found) self.skip_target(found.error());
                           self.put_all();
                         }));
    }
    const Done done = [weak = weak_from_this(), tag = tag_, work = link.pending(),
                       &counts = link.broker.context.counts](const Result<void>& receipt) {
      if (const auto self = weak.lock()) return self->on_receipt(tag, receipt);
      if (!receipt && tag == 0) ++counts.drops[std::string{to_string(receipt.error().code)}];
    };
    const Result<void> accepted = queues.put(targets_.back(), message_, done);
    if (accepted) continue;
    if (accepted.error().code != Errc::would_block) {
      on_receipt(tag_, accepted);
      continue;
    }
    if (!hold_) hold_ = link.hold();
    if (Clock::now() - *link.held_since() > std::chrono::seconds{1}) link.set_blocked(true);
    retry_ = link.broker.context.loop.after(std::chrono::milliseconds{1}, [this] { put_all(); });
    return;
  }
  finish();
}

// The put fails unless the queue was deleted meanwhile.
void Publisher::skip_target(const Refusal& why) {
  const bool absent = why.code == AMQP_NOT_FOUND;
  const bool deleted = absent && port_.link.broker.catalog.queue(targets_.back()) == nullptr;
  on_receipt(tag_, deleted ? Result<void>{} : Error{absent ? Errc::no_such : Errc::no_quorum, why.text});
  targets_.pop_back();
}

void Publisher::finish() {
  on_receipt(tag_, {});
  stage_ = Stage::idle;
  message_ = {};
  port_.link.set_blocked(false);
  hold_.reset();
}

// Without confirms, only closing can tell the client of a failure. One queue that is full or gone is no
// reason for it.
void Publisher::on_receipt(std::uint64_t tag, const Result<void>& receipt) {
  Context& context = port_.link.broker.context;
  if (tag == 0) {
    if (receipt) return;
    const Errc code = receipt.error().code;
    ++context.counts.drops[std::string{to_string(code)}];
    if (code != Errc::queue_full && code != Errc::no_such && code != Errc::unreachable)
      port_.link.fail(refusal_for(receipt.error()), AMQP_BASIC_PUBLISH_METHOD);
    return;
  }
  Confirm& confirm = confirms_[tag - confirmed_ - 1];
  confirm.failed |= !receipt;
  if (--confirm.open == 0 && !std::exchange(flush_due_, true))
    context.loop.defer(while_alive(this, [](Publisher& self) { self.flush(); }));
}

void Publisher::flush() {
  flush_due_ = false;
  const auto is_due = [this] { return !confirms_.empty() && confirms_.front().open == 0; };
  while (stage_ != Stage::stopped && is_due()) {
    const bool failed = confirms_.front().failed;
    const std::uint64_t first = confirmed_ + 1;
    for (; is_due() && confirms_.front().failed == failed; confirms_.pop_front()) ++confirmed_;
    const int multiple = confirmed_ > first ? 1 : 0;
    if (failed)
      port_.link.send(port_.number, AMQP_BASIC_NACK_METHOD, amqp_basic_nack_t{confirmed_, multiple, 0});
    else
      port_.link.send(port_.number, AMQP_BASIC_ACK_METHOD, amqp_basic_ack_t{confirmed_, multiple});
  }
}

void Publisher::stop() {
  if (stage_ == Stage::body) port_.link.incomplete_bytes -= body_size_ + message_.properties.size();
  if (tag_ == 0 && !targets_.empty())
    port_.link.broker.context.counts.drops["closed"] += std::exchange(targets_, {}).size();
  flush();
  stage_ = Stage::stopped;
  message_ = {};
  retry_.reset();
  hold_.reset();
}

}  // namespace boato::gateway::amqp
