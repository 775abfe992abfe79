// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/courier.hpp"

#include "node/gateway/amqp/catalog.hpp"

namespace boato::gateway::amqp {
namespace {

constexpr std::string_view inbox_topic = "boato/amqp/inbox";
constexpr auto answer_within = std::chrono::seconds{10};
constexpr std::size_t unanswered_max = 4096;

}  // namespace

// Tickets begin at random, so that an answer to an earlier run confirms nothing.
Courier::Courier(Context& context, Receiver receiver)
    : context_{context}, receiver_{std::move(receiver)}, last_ticket_{random_id() >> 1} {}

Result<void> Courier::join() {
  auto topic = context_.peer.topic(inbox_topic);
  if (!topic) return topic.error();
  topic_ = std::move(*topic);
  auto subscription = context_.peer.subscribe(inbox_topic, {}, context_.loop.here([this](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) on_event(*event);
  }));
  if (!subscription) return subscription.error();
  subscription_ = std::move(*subscription);
  seconds_ = context_.loop.every(std::chrono::seconds{1}, [this] { time_out(); });
  return {};
}

Result<void> Courier::send(const PeerId& to, const std::string& payload) {
  const auto sent =
      topic_.try_publish(bytes(payload), {.to = Target::peer(to), .receipt = ReceiptLevel::accepted});
  return sent ? Result<void>{} : sent.error();
}

Result<void> Courier::put(const QueueRecord& queue, const Message& message, const Done& done) {
  if (unanswered_.size() >= unanswered_max) return Errc::would_block;
  std::string payload = "p";
  put_number(payload, ++last_ticket_);
  put_number(payload, queue.id);
  put_field(payload, queue.name);
  put_number(payload, message.ttl.value_or(Duration{-1}).count());
  for (const std::string* part :
       {&message.exchange, &message.routing_key, &message.properties, &message.body})
    put_field(payload, *part);
  auto sent = send(queue.owner->peer, payload);
  if (sent)
    unanswered_.emplace_hint(unanswered_.end(), last_ticket_, Unanswered{Clock::now() + answer_within, done});
  return sent;
}

void Courier::on_event(const Event& event) {
  FieldReader reader{event.text()};
  const char kind = reader.number<char>();
  const auto ticket = reader.number<std::uint64_t>();
  if (kind == 'p') return on_put(event.id().publisher, ticket, reader);
  const auto code = reader.number<std::uint8_t>();
  if (kind != 'a' || !reader.ok()) return;
  if (const auto waiting = unanswered_.extract(ticket))
    waiting.mapped().done(
        code == 0
            ? Result<void>{}
            : Error{code == static_cast<std::uint8_t>(Errc::queue_full) ? Errc::queue_full : Errc::no_such});
}

void Courier::on_put(const PeerId& from, std::uint64_t ticket, FieldReader reader) {
  const auto id = reader.number<std::uint64_t>();
  const std::string_view queue = reader.field();
  Message message;
  if (const auto ttl = reader.number<std::int64_t>(); ttl >= 0)
    message.ttl = std::min(Duration{ttl}, ttl_from_ms(UINT64_MAX));
  for (std::string* part : {&message.exchange, &message.routing_key, &message.properties, &message.body})
    *part = reader.field();
  Pool pool;
  if (!reader.ok() || std::max(message.exchange.size(), message.routing_key.size()) > short_string_max ||
      !decode_properties(pool, message.properties))
    return;
  const Result<void> received = receiver_(queue, id, message);
  std::string answer = "a";
  put_number(answer, ticket);
  put_number(answer, received ? std::uint8_t{0} : static_cast<std::uint8_t>(received.error().code));
  answers_.emplace_back(from, std::move(answer));
  if (answers_.size() == 1) send_answers();
}

// If an answer cannot be sent at all, its put times out.
void Courier::send_answers() {
  for (; !answers_.empty(); answers_.pop_front()) {
    const Result<void> sent = send(answers_.front().first, answers_.front().second);
    if (sent || sent.error().code != Errc::would_block) continue;
    retry_ = context_.loop.after(std::chrono::milliseconds{2}, [this] { send_answers(); });
    return;
  }
}

void Courier::time_out() {
  while (!unanswered_.empty() && unanswered_.begin()->second.deadline <= Clock::now())
    unanswered_.extract(unanswered_.begin())
        .mapped()
        .done(Error{Errc::unreachable, "the node of the queue did not answer"});
}

}  // namespace boato::gateway::amqp
