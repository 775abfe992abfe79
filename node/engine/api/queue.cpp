// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/queue.hpp"

#include <boato/queue.hpp>
#include <boato/queue_take.hpp>

#include "node/engine/api/calls.hpp"
#include "node/engine/api/queue_events.hpp"
#include "node/engine/base/answer.hpp"
#include "node/engine/queues/lease_feed.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

// A get() with less time than this still returns a message that was waiting when it began.
constexpr Duration get_grace = std::chrono::seconds{1};

// One call of get(). Loop thread only.
class SingleTaker final : public Taker {
 public:
  [[nodiscard]] std::optional<std::uint64_t> demand() override {
    return result_ || ended_ ? std::nullopt : std::optional<std::uint64_t>{1};
  }
  void take(std::vector<Lease>& leases) override { result_.emplace(std::move(leases.front())); }
  void on_closed(const Error& why) override {
    if (!result_) result_.emplace(why);
  }

  [[nodiscard]] bool answered() const { return result_.has_value(); }
  std::optional<Result<Lease>> end() {
    ended_ = true;
    return std::move(result_);
  }

 private:
  std::optional<Result<Lease>> result_;
  bool ended_ = false;
};

// The number counts the grants that are on their way to this peer.
ApiCall<std::pair<QueueInfo, std::uint64_t>> measure(QueueHandle& queue, Duration within) {
  using Measured = Result<std::pair<QueueInfo, std::uint64_t>>;
  if (auto no_quorum = queue.topic()->receipts->minority()) co_return std::move(*no_quorum);
  const auto answer = std::make_shared<Answer<Measured>>();
  const auto done = [answer](const Result<QueueInfo>& info, std::uint64_t coming) {
    answer->give(info ? Measured{std::pair{*info, coming}} : Measured{info.error()});
  };
  if (!queue.submit(InfoRequest{done})) co_return queue.closed_error();
  const bool answered = co_await queue.peer().engine->calls().until([&] { return answer->given(); },
                                                                    deadline_after(queue.peer(), within));
  if (answered) co_return answer->take();
  co_return queue.timeout_error("no replica of the queue " + *queue.name() + " answered in time");
}

// The acknowledgements, the credit and the count are submitted in one turn, so they share an operation.
ApiCall<TakenMessage> take_call(std::shared_ptr<QueueHandle> queue, TakeOptions options) {
  Engine& engine = *queue->peer().engine;
  const Time deadline = deadline_after(queue->peer(), options.within);
  for (Lease& lease : options.finished) lease.ack(Lease::Done{});
  if (options.expect_empty) {
    const auto counted = co_await measure(*queue, options.within);
    if (!counted) co_return counted.error();
    if (counted->first.waiting == 0) co_return TakenMessage{};
  }
  const auto taker = std::make_shared<SingleTaker>();
  if (!queue->submit(taker)) co_return queue->closed_error();
  const bool may_wait = queue->options().keyed || queue->options().single_consumer;
  auto measured = co_await measure(*queue, deadline - engine.now());
  // A peer without a session publishes its credit only with its second operation.
  for (bool has_credit = false; measured && !taker->answered(); has_credit = true) {
    if (measured->second == 0 && (measured->first.waiting == 0 || (may_wait && has_credit))) break;
    if (measured->second > 0)
      co_await engine.calls().until([&] { return taker->answered(); }, engine.now() + get_grace / 10);
    measured = co_await measure(*queue, deadline - engine.now());
  }
  std::optional<Result<Lease>> lease = taker->end();
  queue->poke();
  if (!measured) co_return measured.error();
  if (!lease) co_return TakenMessage{};
  if (!*lease) co_return lease->error();
  QueueAccess::hand_out(**lease);
  co_return TakenMessage{std::move(**lease), measured->first.waiting};
}

}  // namespace

void Queue::get_async(Duration within, Completion<Lease> done) {
  if (!handle_) return complete_at_once(done, empty_queue());
  start_call(handle_->peer(), get_call(handle_, within), std::move(done));
}

void take_async(const Queue& queue, TakeOptions options, Completion<TakenMessage> done) {
  const std::shared_ptr<QueueHandle>& handle = QueueAccess::handle(queue);
  if (!handle) return complete_at_once(done, empty_queue());
  start_call(handle->peer(), take_call(handle, std::move(options)), std::move(done));
}

void Queue::info_async(Duration within, Completion<QueueInfo> done) const {
  if (!handle_) return complete_at_once(done, empty_queue());
  start_call(handle_->peer(), info_call(handle_, within), std::move(done));
}

void Queue::poll_async(Duration within, Completion<std::uint64_t> done) const {
  if (!handle_) return complete_at_once(done, empty_queue());
  start_call(handle_->peer(), poll_call(handle_, within), std::move(done));
}

Result<Subscription> Queue::notify(std::function<void(Lease)> handler, std::uint32_t at_once) {
  return notify(std::move(handler), NotifyOptions{.at_once = at_once});
}

Result<Subscription> Queue::notify(std::function<void(Lease)> handler, NotifyOptions options) {
  if (!handle_) return empty_queue();
  if (!handler) return Error{Errc::bad_config, "notify needs a handler"};
  if (options.at_once == 0 || options.at_once > queue::credit_max)
    return Error{Errc::bad_config,
                 "a consumer takes 1 to " + std::to_string(queue::credit_max) + " messages at once"};
  const auto feed = std::make_shared<NotifyFeed>(handle_, std::move(handler), std::move(options));
  if (!handle_->submit(std::shared_ptr<Taker>{feed})) return handle_->closed_error();
  return SubscriptionAccess::make(handle_->peer(), feed);
}

Result<void> Queue::set_limits(const Subscription& consumer, std::uint32_t at_once,
                               std::optional<std::uint64_t> count) {
  auto* feed = dynamic_cast<NotifyFeed*>(SubscriptionAccess::source(consumer));
  if (!feed) return Error{Errc::bad_config, "the subscription is no result of Queue::notify"};
  feed->set_limits(at_once, count);
  return {};
}

Result<Lease> Queue::lease(std::string_view id) const {
  if (!handle_) return empty_queue();
  const auto parsed = lease_from_text(id);
  if (!parsed)
    return Error{Errc::bad_name, "a lease is 16 hexadecimal digits, as 'boato queue get --json' prints it"};
  return QueueAccess::make(LeaseState{handle_, *parsed});
}

std::optional<Error> Queue::closed() const { return handle_ ? handle_->closed() : empty_queue(); }

const std::string& Queue::name() const {
  static const std::string none;
  return handle_ ? *handle_->name() : none;
}

const QueueOptions& Queue::options() const {
  static const QueueOptions none;
  return handle_ ? handle_->options() : none;
}

Result<Publication> put_message(const std::shared_ptr<QueueHandle>& queue, Bytes payload,
                                const PutOptions& options, const PublishWaits& waits) {
  if (!queue) return empty_queue();
  if (const auto checked = check_message(*queue, payload, options.publish, options.oversize); !checked)
    return checked.error();
  if (options.delay < Duration{0}) return Error{Errc::bad_config, "the delay must not be negative"};
  if (queue->lacks_room())
    return Error{Errc::queue_full,
                 "a replica of the queue " + *queue->name() +
                     " has no room for more messages: consume some, or add disk space or memory"};
  const bool wrapped = options.delay > Duration{0} || options.publish.ttl > Duration{0} ||
                       !options.once.empty() || options.publish.content_type == queue::operation_type;
  const bool has_limit = queue->options().depth_max > 0 || queue->options().bytes_max > 0;
  const bool refusable = options.publish.receipt != ReceiptLevel::accepted &&
                         (!options.once.empty() || (has_limit && !queue->options().drop_oldest));
  const auto publish = [&](Bytes content, const PublishOptions& how) -> Result<Publication> {
    auto sent = TopicAccess::put(queue->topic(), content, how, waits,
                                 content.size() - (options.oversize ? 0 : payload.size()),
                                 refusable ? queue->verdicts() : nullptr);
    if (!sent && sent.error().code == Errc::closed) return queue->closed_error();
    return sent;
  };
  if (!wrapped && !refusable) return publish(payload, options.publish);

  PublishOptions how = options.publish;
  if (refusable && how.on_receipt)
    how.on_receipt = [verdicts = queue->verdicts(), done = how.on_receipt](const Result<Receipt>& ordered) {
      return ordered ? verdicts->when(*ordered, done) : done(ordered);
    };
  if (!wrapped) return publish(payload, how);
  const auto event = encode_message(*queue, payload, options.publish, options.oversize);
  if (!event) return event.error();
  how.attributes.clear();
  how.key = {};
  how.ttl = {};
  how.content_type = queue::operation_type;
  return publish(
      queue::encode(queue::Put{{*event}, options.delay, options.publish.ttl, once_key(options.once)}), how);
}

ApiCall<Lease> get_call(std::shared_ptr<QueueHandle> queue, Duration within) {
  Engine& engine = *queue->peer().engine;
  const Time begun = engine.now();
  const auto taker = std::make_shared<SingleTaker>();
  if (!queue->submit(taker)) co_return queue->closed_error();
  const bool answered =
      co_await engine.calls().until([&] { return taker->answered(); }, begun + bounded(within));
  if (!answered && within < get_grace) {
    const auto measured = co_await measure(*queue, get_grace);
    // In a keyed queue, a waiting message may have to wait for its key. It may also be another
    // consumer's turn.
    const bool may_wait = queue->options().keyed || queue->options().single_consumer;
    const Time last_chance = begun + (may_wait ? get_grace / 10 : get_grace);
    if (measured && measured->second + measured->first.waiting > 0)
      co_await engine.calls().until([&] { return taker->answered(); }, last_chance);
  }
  std::optional<Result<Lease>> result = taker->end();
  queue->poke();
  if (!result)
    co_return queue->timeout_error("the queue " + *queue->name() + " had no message within " +
                                   to_text(within));
  if (*result) QueueAccess::hand_out(**result);
  co_return std::move(*result);
}

ApiCall<QueueInfo> info_call(std::shared_ptr<QueueHandle> queue, Duration within) {
  auto measured = co_await measure(*queue, within);
  if (!measured) co_return measured.error();
  co_return std::move(measured->first);
}

ApiCall<std::uint64_t> poll_call(std::shared_ptr<QueueHandle> queue, Duration within) {
  const auto measured = co_await measure(*queue, within);
  if (!measured) co_return measured.error();
  co_return measured->first.waiting;
}

}  // namespace boato
