// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/queue_requests.hpp"

#include "node/format/item_json.hpp"
#include "node/format/queue_json.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/messaging/pending_outcome.hpp"
#include "node/util/text.hpp"

namespace boato {
namespace {

constexpr Duration queue_open_within = std::chrono::seconds{8};
constexpr Duration failure_remembered_for = std::chrono::milliseconds{500};
constexpr std::size_t cached_queues_max = 1024, takes_max = 1024;

Duration micros_in(const Json& request, const char* name) {
  return Duration{static_cast<Duration::rep>(number_in(request, name))};
}

// Answers a request when all its leases are decided. The first error counts.
class Settlement {
 public:
  Settlement(std::shared_ptr<Mailbox> mailbox, std::int64_t id) : mailbox_{std::move(mailbox)}, id_{id} {}
  Settlement(const Settlement&) = delete;
  Settlement& operator=(const Settlement&) = delete;
  ~Settlement() { mailbox_->put(envelope(id_, error_, true)); }

  [[nodiscard]] static Lease::Done callback(const std::shared_ptr<Settlement>& self) {
    return [self](const Result<void>& result) {
      const std::lock_guard lock{self->mutex_};
      if (!result && self->error_.empty()) self->error_ = to_line(to_json(result.error(), "error"));
    };
  }

 private:
  const std::shared_ptr<Mailbox> mailbox_;
  const std::int64_t id_;
  std::mutex mutex_;
  std::string error_;
};

Json put_outcome(const Result<Receipt>& receipt, const std::string& queue, Duration took) {
  Json item =
      receipt ? to_json(*receipt, queue, took)
              : to_json(receipt.error(), receipt.error().code == Errc::queue_full ? "refused" : "unknown");
  item["topic"] = item["queue"] = queue;
  return item;
}

}  // namespace

void QueueRequests::answer(Id id, const Json& item, bool done) const {
  mailbox_->put(envelope(id, item.is_null() ? "" : to_line(item), done));
}

Result<Queue> QueueRequests::open(const std::string& name, Duration within) {
  if (const auto known = queues_.find(name); known != queues_.end() && !known->second.closed())
    return known->second;
  // A client sends many puts ahead. They must not wait for the same failure one after another.
  if (failure_ && failure_->queue == name && std::chrono::steady_clock::now() < failure_->until)
    return failure_->error;
  auto queue = peer_.queue(name, std::nullopt, within);
  if (!queue) failure_ = {name, queue.error(), std::chrono::steady_clock::now() + failure_remembered_for};
  std::erase_if(queues_, [](const auto& entry) { return entry.second.closed(); });
  if (queues_.size() >= cached_queues_max) queues_.clear();
  if (queue) queues_[name] = *queue;
  return queue;
}

QueueRequests::Put QueueRequests::put_in(const Json& request) {
  return {text_in(request, "queue"), text_in(request, "once"), micros_in(request, "delay_us"),
          text_in(request, "ack"), text_in(request, "ack_queue")};
}

bool QueueRequests::put(Id id, const Put& put, std::string_view payload, PublishOptions options) {
  const auto refuse = [&](const Error& error) {
    Json item = to_json(error, "refused");
    item["topic"] = item["queue"] = put.queue;
    answer(id, item, true);
    return true;
  };
  auto queue = open(put.queue, queue_open_within);
  if (!queue) return refuse(queue.error());
  if (!put.ack.empty()) {
    const auto begun = ack_and_put(id, put, *queue, bytes(payload), options);
    return begun ? true : refuse(begun.error());
  }
  const auto outcome = std::make_shared<PendingOutcome>(mailbox_, id, put_outcome);
  const auto accepted_first = outcome->hold();
  options.on_receipt = outcome->on_receipt();
  const auto sent = queue->try_put(bytes(payload), {std::move(options), put.delay, put.once});
  if (!sent) return sent.error().code != Errc::would_block && refuse(sent.error());
  answer(id, outcome->accept(*sent, put.queue), false);
  return true;
}

Result<Lease> QueueRequests::claim(const Queue& queue, const std::string& lease) {
  const std::lock_guard lock{held_->mutex};
  if (auto held = held_->leases.extract(queue.name() + ' ' + lease)) return std::move(held.mapped());
  return queue.lease(lease);
}

Result<void> QueueRequests::ack_and_put(Id id, const Put& put, const Queue& next, Bytes payload,
                                        const PublishOptions& options) {
  const auto source = open(put.ack_queue, queue_open_within);
  if (!source) return source.error();
  auto lease = claim(*source, put.ack);
  if (!lease) return lease.error();
  lease->ack_and_put(next, payload, options,
                     Settlement::callback(std::make_shared<Settlement>(mailbox_, id)));
  return {};
}

Result<void> QueueRequests::settle(Id id, const Queue& queue, const std::string& action,
                                   const Json& request) {
  const Json names = request.value("leases", Json::array());
  if (names.empty()) return Error{Errc::bad_config, "'" + action + "' needs 'leases'"};
  for (const Json& name : names)
    if (const auto valid = queue.lease(name.get<std::string>()); !valid) return valid.error();
  const Duration duration = action == "extend" && !request.contains("duration_us")
                                ? queue.options().lease
                                : micros_in(request, "duration_us");
  const Lease::Done done = Settlement::callback(std::make_shared<Settlement>(mailbox_, id));
  for (const Json& name : names) {
    const std::string text = name.get<std::string>();
    if (action == "extend") {
      // A lease that has ended elsewhere no longer counts against `at_once`.
      queue.lease(text)->extend(
          duration, [done, held = held_, key = queue.name() + ' ' + text](const Result<void>& result) {
            done(result);
            const std::lock_guard lock{held->mutex};
            if (!result && result.error().code == Errc::fenced) held->leases.erase(key);
          });
      continue;
    }
    Lease lease = std::move(*claim(queue, text));
    if (action == "ack") lease.ack(done);
    if (action == "nack") lease.nack(duration, done);
    if (action == "release") lease.release(done);
    if (action == "detach") lease.detach(done);
  }
  return {};
}

// Cancelling a take waits for its handler, which may need the lock.
void QueueRequests::forget_ended_takes() {
  std::unique_lock lock{held_->mutex};
  const std::set<Id> ended = std::exchange(held_->ended_takes, {});
  lock.unlock();
  for (const Id id : ended) takes_.erase(id);
}

Result<void> QueueRequests::take(Id id, Queue& queue, const Json& request) {
  forget_ended_takes();
  if (takes_.contains(id)) return Error{Errc::conflict, "a 'take' with this id already exists"};
  if (takes_.size() >= takes_max) return Error{Errc::too_large, "a client can take from 1024 queues at once"};
  const std::uint64_t count = number_in(request, "count");
  const auto at_once = std::clamp<std::uint64_t>(number_in(request, "at_once"), 1, UINT32_MAX);
  const auto on_lease = [mailbox = mailbox_, held = held_, id, name = queue.name()](Lease lease) {
    const std::string line = envelope(id, to_line(to_json(lease, name)), false);
    const std::string key = name + ' ' + lease.id();
    const std::lock_guard lock{held->mutex};
    held->leases.emplace(key, std::move(lease));
    mailbox->put(line);
  };
  const auto on_status = [mailbox = mailbox_, held = held_, id](const Status& status) {
    const bool closed = status.kind == Status::Kind::closed;
    if (closed) {
      const std::lock_guard lock{held->mutex};
      held->ended_takes.insert(id);
    }
    const Json item =
        closed ? to_json(Error{static_cast<Errc>(status.number), status.detail}, "error") : to_json(status);
    mailbox->put(envelope(id, to_line(item), closed));
  };
  auto taking = queue.notify(
      on_lease, {static_cast<std::uint32_t>(at_once), count, on_status, flag_in(request, "extend")});
  if (!taking) return taking.error();
  takes_.emplace(id, std::move(*taking));
  return {};
}

// A queue that this peer does not replicate is measured by asking a keeper.
Result<void> QueueRequests::list(Id id, Duration within) {
  const auto deadline = std::chrono::steady_clock::now() + within / 2;
  for (QueueInfo& info : peer_.queues()) {
    if (!info.measured && std::chrono::steady_clock::now() < deadline)
      if (const auto queue = open(info.name, within / 8))
        if (auto measured = queue->info(within / 8)) info = std::move(*measured);
    answer(id, to_json(info), false);
  }
  answer(id, {}, true);
  return {};
}

Result<void> QueueRequests::act(Id id, const std::string& action, const Json& request) {
  const std::string name = text_in(request, "queue");
  const Duration within = request.contains("within_us")
                              ? std::min<Duration>(micros_in(request, "within_us"), std::chrono::minutes{1})
                              : queue_open_within;
  if (request.contains("options") && action != "create")
    return Error{Errc::bad_config, "'options' needs 'create'"};
  if (action == "list") return list(id, within);
  if (action == "remove" || action == "cancel") {
    if (action == "remove") {
      if (auto removed = peer_.remove_queue(name); !removed) return removed;
    } else if (const auto take_id = static_cast<Id>(number_in(request, "take")); takes_.erase(take_id) > 0) {
      answer(take_id, {}, true);
    } else {
      return Error{Errc::no_such, "this client has no 'take' with that id"};
    }
    answer(id, {}, true);
    return {};
  }
  const bool settles =
      action == "ack" || action == "nack" || action == "release" || action == "extend" || action == "detach";
  if (!settles && action != "create" && action != "info" && action != "take")
    return Error{
        Errc::bad_config,
        "'action' must be create, remove, list, info, take, cancel, ack, nack, release, extend or detach"};
  const auto options = queue_options_from(request.value("options", Json::object()));
  if (!options) return options.error();
  if (action == "create") failure_.reset();
  auto queue = action == "create" ? peer_.queue(name, *options, within) : open(name, within);
  if (!queue) return queue.error();
  if (settles) return settle(id, *queue, action, request);
  if (action == "take") return take(id, *queue, request);
  const auto info = queue->info(within);
  if (!info) return info.error();
  answer(id, to_json(*info), true);
  return {};
}

void QueueRequests::on_request(Id id, const Json& request) {
  if (const auto begun = act(id, text_in(request, "action"), request); !begun)
    answer(id, to_json(begun.error(), "error"), true);
}

Result<void> commit_group(Subscription& subscription, std::optional<Uncommitted>& uncommitted,
                          const Json& request, Duration within) {
  if (!uncommitted || request.contains("upto"))
    return Error{Errc::bad_config, "a consumer group commits 'events', and a durable subscription 'upto'"};
  std::uint64_t count = number_in(request, "events");
  if (count > uncommitted->size())
    return Error{Errc::bad_config, "only " + std::to_string(uncommitted->size()) + " events are uncommitted"};
  for (; count > 0; --count, uncommitted->pop_front())
    if (auto taken =
            subscription.commit(uncommitted->front().first, uncommitted->front().second, Duration{0});
        !taken)
      return taken;
  // No event has the empty ID, so this only waits.
  return flag_in(request, "wait") ? subscription.commit(EventId{}, within) : Result<void>{};
}

}  // namespace boato
