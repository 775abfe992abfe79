// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/courier.hpp"

namespace boato::gateway::amqp {
namespace {

constexpr std::string_view inbox_topic = "boato/amqp/inbox";
constexpr auto answer_within = std::chrono::seconds{25};
constexpr std::size_t unanswered_max = 16384, part_header_bytes = 16;
constexpr std::size_t full_batch_bytes = std::size_t{256} << 10, batch_bytes_max = std::size_t{64} << 20;

}  // namespace

// The numbers begin at random, so that an answer to an earlier run confirms nothing.
Courier::Courier(Context& context, Catalog& catalog, Receiver receiver)
    : context_{context},
      catalog_{catalog},
      receiver_{std::move(receiver)},
      part_bytes_{std::max<std::size_t>(context.settings.number("limits.payload_max"), 64) -
                  part_header_bytes},
      last_number_{random_id() >> 1} {}

Result<void> Courier::join() {
  auto topic = context_.peer.topic(inbox_topic);
  if (!topic) return topic.error();
  topic_ = std::move(*topic);
  auto subscription = context_.peer.subscribe(inbox_topic, {}, context_.loop.here([this](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) on_part(*event);
  }));
  if (!subscription) return subscription.error();
  subscription_ = std::move(*subscription);
  seconds_ = context_.loop.every(std::chrono::seconds{1}, [this] {
    for (const Member& gateway : catalog_.table().gateways()) seen_.insert(gateway.id);
    while (!unanswered_.empty() && unanswered_.begin()->second.deadline <= Clock::now())
      answer(unanswered_.begin()->first, Errc::unreachable);
  });
  return {};
}

Result<void> Courier::put(const QueueRecord& queue, const Message& message, const Done& done) {
  Batch& batch = open_batch(queue.owner->peer);
  if (batch.records.size() >= full_batch_bytes || unanswered_.size() >= unanswered_max)
    return Errc::would_block;
  std::string& out = batch.records;
  out.push_back('p');
  put_number(out, batch.tickets.emplace_back(++last_number_));
  put_number(out, queue.id);
  put_field(out, queue.name);
  put_number(out, message.ttl.value_or(Duration{-1}).count());
  for (const std::string* field :
       {&message.exchange, &message.routing_key, &message.properties, &message.body})
    put_field(out, *field);
  unanswered_.emplace_hint(unanswered_.end(), last_number_,
                           Unanswered{Clock::now() + answer_within, done, queue.owner->peer, queue.id});
  if (!std::exchange(watching_, true)) context_.loop.spawn(watch_receivers());
  return {};
}

Async<std::set<PeerId>> Courier::departed() {
  const auto members = co_await context_.loop.call<Result<std::vector<Member>>>(
      [&](const auto& done) { topic_.members_async(done); });
  std::set<PeerId> peers;
  if (!members) co_return peers;
  for (const auto& [ticket, put] : unanswered_)
    if (seen_.contains(put.to)) peers.insert(put.to);
  for (const Member& member : *members) peers.erase(member.id);
  co_return peers;
}

// An isolated node also misses the others, so it must first show that it reaches a quorum.
Async<> Courier::watch_receivers() {
  while (!unanswered_.empty()) {
    const std::uint64_t oldest = unanswered_.begin()->first;
    co_await context_.loop.sleep(std::chrono::milliseconds{50});
    if (!unanswered_.contains(oldest)) continue;
    const std::set<PeerId> suspects = co_await departed();
    if (suspects.empty()) continue;
    const Result<void> refreshed = co_await catalog_.table().await_refresh();
    const std::set<PeerId> absent = co_await departed();
    for (const PeerId& peer : suspects)
      if (refreshed && absent.contains(peer)) on_departure_(peer);
  }
  watching_ = false;
}

void Courier::on_deleted(std::uint64_t queue) {
  for (const auto& entry : unanswered_)
    if (entry.second.queue == queue)
      context_.loop.defer([this, ticket = entry.first] { answer(ticket, {}); });
}

Courier::Batch& Courier::open_batch(const PeerId& to) {
  if (outgoing_.empty()) context_.loop.defer([this] { flush(); });
  std::deque<Batch>& batches = outgoing_[to];
  if (batches.empty() || batches.back().sent > 0) batches.push_back({++last_number_});
  return batches.back();
}

void Courier::flush() {
  for (auto at = outgoing_.begin(); at != outgoing_.end();) {
    std::deque<Batch>& batches = at->second;
    while (!batches.empty() && send(at->first, batches.front())) batches.pop_front();
    at = batches.empty() ? outgoing_.erase(at) : std::next(at);
  }
  if (!outgoing_.empty()) retry_ = context_.loop.after(std::chrono::milliseconds{2}, [this] { flush(); });
}

bool Courier::send(const PeerId& to, Batch& batch) {
  for (; batch.sent < batch.records.size(); batch.sent += part_bytes_) {
    std::string part;
    put_number(part, batch.number);
    put_number(part, static_cast<std::uint32_t>(batch.sent));
    put_number(part, static_cast<std::uint32_t>(batch.records.size()));
    part.append(batch.records, batch.sent, part_bytes_);
    const auto sent =
        topic_.try_publish(bytes(part), {.to = Target::peer(to), .receipt = ReceiptLevel::accepted});
    if (sent) continue;
    return sent.error().code != Errc::would_block &&
           std::ranges::none_of(batch.tickets,
                                [this](std::uint64_t ticket) { return unanswered_.contains(ticket); });
  }
  return true;
}

// The puts of a batch that lacks a part get no answer.
void Courier::on_part(const Event& event) {
  const PeerId from = event.id().publisher;
  seen_.insert(from);
  FieldReader part{event.text()};
  const auto number = part.be<std::uint64_t>();
  const std::size_t offset = part.be<std::uint32_t>(), size = part.be<std::uint32_t>();
  Batch& batch = incoming_[from];
  if (offset == 0) batch = {number};
  if (batch.number != number || batch.records.size() != offset || size > batch_bytes_max) return;
  if (batch.records.append(part.rest()).size() < size) return;
  const auto complete = incoming_.extract(from);
  for (FieldReader reader{complete.mapped().records}; !reader.rest().empty();) {
    const char kind = reader.be<char>();
    const auto ticket = reader.be<std::uint64_t>();
    if (kind == 'p') {
      on_put(from, ticket, reader);
      continue;
    }
    const bool full = reader.be<std::uint8_t>() != 0;
    if (kind != 'a' || !reader.ok()) return;
    answer(ticket, full ? Errc::queue_full : Result<void>{});
  }
}

void Courier::on_put(const PeerId& from, std::uint64_t ticket, FieldReader& reader) {
  const auto id = reader.be<std::uint64_t>();
  const std::string_view queue = reader.field();
  Message message;
  if (const auto ttl = reader.be<std::int64_t>(); ttl >= 0)
    message.ttl = std::min(Duration{ttl}, ttl_from_ms(UINT64_MAX));
  for (std::string* field : {&message.exchange, &message.routing_key, &message.properties, &message.body})
    *field = reader.field();
  Pool pool;
  if (!reader.ok() || std::max(message.exchange.size(), message.routing_key.size()) > short_string_max ||
      !decode_properties(pool, message.properties))
    return;
  const bool stored = receiver_(queue, id, message).has_value();
  std::string& out = open_batch(from).records;
  out.push_back('a');
  put_number(out, ticket);
  out.push_back(stored ? '\0' : '\1');
}

void Courier::answer(std::uint64_t ticket, const Result<void>& result) {
  if (const auto waiting = unanswered_.extract(ticket)) waiting.mapped().done(result);
}

}  // namespace boato::gateway::amqp
