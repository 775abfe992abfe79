// SPDX-License-Identifier: Apache-2.0
#include <boato/queue.hpp>

#include "node/host/api/queue_events.hpp"
#include "node/host/base/answer.hpp"
#include "node/host/queues/lease_feed.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

using QueueClock = std::chrono::steady_clock;

// A get() with less time than this still returns a message that was waiting when it began.
constexpr Duration get_grace = std::chrono::seconds{1};

// One call of get().
class SingleTaker final : public Taker {
 public:
  [[nodiscard]] std::optional<std::uint64_t> demand() override {
    const std::lock_guard lock{mutex_};
    return result_ || ended_ ? std::nullopt : std::optional<std::uint64_t>{1};
  }
  void take(std::vector<Lease>& leases) override {
    const std::lock_guard lock{mutex_};
    if (!ended_) result_.emplace(std::move(leases.front()));
    answered_.notify_all();
  }
  void on_closed(const Error& why) override {
    const std::lock_guard lock{mutex_};
    if (!result_) result_.emplace(why);
    answered_.notify_all();
  }

  [[nodiscard]] bool wait_until(QueueClock::time_point deadline) {
    std::unique_lock lock{mutex_};
    return answered_.wait_until(lock, deadline, [this] { return result_.has_value(); });
  }
  std::optional<Result<Lease>> end() {
    const std::lock_guard lock{mutex_};
    ended_ = true;
    return std::move(result_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable answered_;
  std::optional<Result<Lease>> result_;
  bool ended_ = false;
};

// The number counts the grants that are on their way to this peer.
Result<std::pair<QueueInfo, std::uint64_t>> measure(QueueHandle& queue, Duration within) {
  using Measured = Result<std::pair<QueueInfo, std::uint64_t>>;
  if (auto no_quorum = queue.topic()->receipts->minority()) return std::move(*no_quorum);
  const auto answer = std::make_shared<Answer<Measured>>();
  const auto done = [answer](const Result<QueueInfo>& info, std::uint64_t coming) {
    answer->give(info ? Measured{std::pair{*info, coming}} : Measured{info.error()});
  };
  if (!queue.submit(InfoRequest{done})) return queue.closed_error();
  if (auto measured = answer->take_until(QueueClock::now() + bounded(within))) return std::move(*measured);
  return queue.timeout_error("no replica of the queue " + *queue.name() + " answered in time");
}

Result<Publication> put_message(const std::shared_ptr<QueueHandle>& queue, Bytes payload,
                                const PutOptions& options, bool wait) {
  if (!queue) return empty_queue();
  if (const auto checked = check_message(*queue, payload, options.publish); !checked) return checked.error();
  if (options.delay < Duration{0}) return Error{Errc::bad_config, "the delay must not be negative"};
  if (queue->lacks_room())
    return Error{Errc::queue_full,
                 "a replica of the queue " + *queue->name() +
                     " has no room for more messages: consume some, or add disk space or memory"};
  const bool wrapped = options.delay > Duration{0} || options.publish.ttl > Duration{0} ||
                       !options.once.empty() || options.publish.content_type == queue::operation_type;
  const bool refusable = !options.once.empty() || queue->options().depth_max > 0;
  const auto publish = [&](Bytes content, const PublishOptions& how) -> Result<Publication> {
    auto sent = TopicAccess::put(queue->topic(), content, how, wait, content.size() - payload.size(),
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
  const auto event = encode_message(*queue, payload, options.publish);
  if (!event) return event.error();
  how.attributes.clear();
  how.key = {};
  how.ttl = {};
  how.content_type = queue::operation_type;
  return publish(
      queue::encode(queue::Put{{*event}, options.delay, options.publish.ttl, once_key(options.once)}), how);
}

}  // namespace

Result<Publication> Queue::put(Bytes payload, const PutOptions& options) {
  return put_message(handle_, payload, options, true);
}

Result<Publication> Queue::try_put(Bytes payload, const PutOptions& options) {
  return put_message(handle_, payload, options, false);
}

Result<Lease> Queue::get(Duration within) {
  if (!handle_) return empty_queue();
  const auto begun = QueueClock::now();
  const auto taker = std::make_shared<SingleTaker>();
  if (!handle_->submit(taker)) return handle_->closed_error();
  if (!taker->wait_until(begun + bounded(within)) && within < get_grace) {
    const auto measured = measure(*handle_, get_grace);
    // In a keyed queue, a waiting message may have to wait for its key.
    if (measured && measured->second + measured->first.waiting > 0)
      static_cast<void>(taker->wait_until(begun + (options().keyed ? get_grace / 10 : get_grace)));
  }
  std::optional<Result<Lease>> result = taker->end();
  handle_->poke();
  if (!result)
    return handle_->timeout_error("the queue " + name() + " had no message within " + to_text(within));
  if (*result) QueueAccess::hand_out(**result);
  return std::move(*result);
}

Result<QueueInfo> Queue::info(Duration within) const {
  if (!handle_) return empty_queue();
  auto measured = measure(*handle_, within);
  if (!measured) return measured.error();
  return std::move(measured->first);
}

Result<std::uint64_t> Queue::poll(Duration within) const {
  const auto figures = info(within);
  if (!figures) return figures.error();
  return figures->waiting;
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
  return SubscriptionAccess::make(feed);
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

}  // namespace boato
