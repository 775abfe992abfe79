// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/dead_letters.hpp"

#include "node/gateway/amqp/replicated_queue.hpp"

namespace boato::gateway::amqp {
namespace {

WallTime wall_time() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

}  // namespace

Async<Result<Queue>> open_dead_letters_queue(Context& context) {
  const std::string name{dead_letters_queue};
  const QueueOptions options{
      .durability = context.settings.durability(), .tries_max = 0, .single_consumer = true};
  const auto created = co_await context.calls.queue(name, options);
  if (created || created.error().code != Errc::conflict) co_return created;
  co_return co_await context.calls.queue(name, std::nullopt);
}

DeadLetters::DeadLetters(Context& context, Catalog& catalog, Queues& queues)
    : context_{context},
      catalog_{catalog},
      poster_{std::make_shared<Poster>(context.loop, catalog, queues,
                                       Poster::Owner{[](bool) {}, [this] { post_next(); }})} {
  queues.on_dead([this](const QueueRecord& queue, Message message, std::string_view reason) {
    const Done counted = [this](const Result<void>& posted) {
      if (!posted) ++context_.counts.drops["dead_letter_refused"];
    };
    if (!queue.arguments.dead_exchange) return;
    if (waiting_bytes_ > context_.settings.number("gateway.memory_max") / 4) return counted(Errc::queue_full);
    post(queue, std::move(message), {queue.name, reason, wall_time()}, counted);
  });
  catalog_.table().watch([this](const std::string& key, const TableEntry* entry) {
    if (key.starts_with(deleted_kind)) entry ? void(deleted_[key] = Clock::now()) : void(deleted_.erase(key));
    if (entry && key.starts_with(queue_kind) && catalog_.queue(key.substr(1))->routes_dead) open();
  });
}

void DeadLetters::post(const QueueRecord& source, Message message, const Death& death, const Done& done) {
  const QueueArguments& arguments = source.arguments;
  std::vector<std::string> keys;
  if (arguments.keeps_keys()) keys = take_hidden_keys(message);
  Death last = death;
  // A limit of 0 acts as a time to live.
  if (last.reason == "expired" && arguments.has_no_room_for(message.body.size())) last.reason = "maxlen";
  Message letter =
      dead_letter_of(std::move(message), last, arguments.dead_exchange.value_or(""), arguments.dead_key);
  waiting_bytes_ += letter.size();
  waiting_.push_back({{.host = VirtualHost::of(source.name),
                       .message = std::move(letter),
                       .further_keys = std::move(keys),
                       .is_dead_letter = true},
                      done});
  context_.loop.defer([this] { post_next(); });
}

void DeadLetters::post_next() {
  if (std::exchange(posting_, true)) return;
  while (poster_->idle() && !waiting_.empty()) {
    Letter letter = std::move(waiting_.front());
    waiting_.pop_front();
    waiting_bytes_ -= letter.posting.message.size();
    const auto routed = [this, done = letter.done](const Outcome<std::size_t>& queues, const Message&) {
      if (!queues || *queues == 0) ++context_.counts.drops["dead_letter_refused"];
      if (!queues) done({});
    };
    poster_->post(std::move(letter.posting), routed, [this, done = letter.done](const Result<void>& put) {
      const bool is_final = !put && (concerns_one_queue(put.error()) || put.error().code == Errc::too_large);
      if (is_final) ++context_.counts.drops["dead_letter_refused"];
      done(is_final ? Result<void>{} : put);
    });
  }
  posting_ = false;
}

void DeadLetters::settle_after(const DeliveryPtr& delivery, const QueueRecord& source, const Death& death,
                               const Done& done) {
  post(source, delivery->message(), death,
       [this, done, at = unsettled_.insert(unsettled_.end(), delivery)](const Result<void>& posted) {
         posted ? (*at)->ack(done) : (*at)->requeue(std::chrono::seconds{1}, done);
         unsettled_.erase(at);
       });
}

void DeadLetters::reject(const DeliveryPtr& delivery, const Done& done) {
  const QueueRecord& queue = delivery->queue();
  if (!queue.arguments.dead_exchange) return delivery->ack(done);
  settle_after(delivery, queue, {queue.name, "rejected", wall_time()}, done);
}

void DeadLetters::open() {
  if (tap_ || std::exchange(opening_, true)) return;
  context_.loop.spawn(open_dead_letters_queue(context_), [this](const Result<Queue>& queue) {
    opening_ = false;
    if (!queue) return;
    constexpr std::uint32_t window = 64;
    tap_ = std::make_shared<ReplicatedQueue>(context_.calls, QueueRecord{queue->name()}, *queue)
               ->tap({{window},
                      [this](const DeliveryPtr& delivery) { on_forwarded(delivery, false); },
                      [this] { tap_.reset(); }});
  });
}

void DeadLetters::on_forwarded(const DeliveryPtr& delivery, bool refreshed) {
  const Done ignored = [](const Result<void>&) {};
  const Death death = delivery->death().value_or(Death{});
  std::optional<QueueRecord> source;
  if (const QueueRecord* record = catalog_.queue_of_native(death.queue); record && record->routes_dead) {
    source = *record;
  } else if (const TableEntry* entry = catalog_.table().find(deleted_kind + std::string{death.queue})) {
    FieldReader reader{entry->value};
    const std::string_view name = reader.field();
    source = decode_queue(name, reader.rest());
  }
  if (source) return settle_after(delivery, *source, {source->name, death.reason, wall_time()}, ignored);
  if (refreshed) {
    ++context_.counts.drops["dead_letter_refused"];
    return delivery->ack(ignored);
  }
  catalog_.refresh(
      [this, ignored, at = unsettled_.insert(unsettled_.end(), delivery)](const Outcome<>& current) {
        current ? on_forwarded(*at, true) : (*at)->requeue(std::chrono::seconds{1}, ignored);
        unsettled_.erase(at);
      });
}

void DeadLetters::forget_deleted_queues() {
  if (!tap_ || !catalog_.table().presence().is_first()) return;
  for (auto& [key, since] : deleted_) {
    if (Clock::now() - since < std::chrono::minutes{10}) continue;
    since = Clock::now();
    catalog_.table().write({catalog_.erasure(key)});
  }
}

void DeadLetters::on_second() {
  const auto routes_dead = [](const auto& entry) { return entry.second.routes_dead; };
  if (!tap_ && (!deleted_.empty() || std::ranges::any_of(catalog_.queues(), routes_dead))) open();
  forget_deleted_queues();
}

}  // namespace boato::gateway::amqp
