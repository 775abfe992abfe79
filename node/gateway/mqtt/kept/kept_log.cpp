// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept/kept_log.hpp"

#include <boato/device.hpp>

#include "node/gateway/mqtt/events/events.hpp"

namespace boato::gateway::mqtt {

Async<Result<KeptLog::Opened>> KeptLog::open_topic(AsyncPeer& peer, Contract contract) {
  const std::string name{kept_topic};
  auto topic = co_await peer.find_or_declare(name, std::move(contract));
  if (!topic) co_return topic.error();
  auto subscription = co_await subscribe_ready(peer, name, "");
  if (!subscription) co_return subscription.error();
  const auto bounds = co_await peer.bounds(*topic, std::nullopt, std::chrono::seconds{3});
  if (!bounds) co_return bounds.error();
  Opened opened{*topic, std::move(*subscription), {bounds->last}};
  if (bounds->last > 0) {
    const auto page = co_await peer.read(*topic, bounds->last, 0);
    if (!page) co_return page.error();
    if (!page->events.empty() && page->events.front().number() == bounds->last)
      opened.last.time = page->events.front().time();
  }
  co_return std::move(opened);
}

void KeptLog::open(Done done) {
  if (feed_) return done ? done({}) : void();
  if (is_offline(context_.peer)) return done ? done(Error{Errc::no_quorum, "this node is offline"}) : void();
  if (done) waiting_.push_back(std::move(done));
  if (std::exchange(opening_, true)) return;
  const Settings& settings = context_.settings;
  const Contract contract{.order = Order::total,
                          .durability = settings.durability(),
                          .retain_for = settings.duration("mqtt.retain_for"),
                          .retain_bytes = settings.number("mqtt.retain_bytes")};
  context_.loop.spawn(open_topic(context_.calls, contract), [this](Result<Opened> opened) {
    opening_ = false;
    if (opened) {
      topic_ = std::move(opened->topic);
      pages_ = std::make_shared<KeptPages>(context_.calls, table_, topic_);
      landmark_ = opened->last;
      handled_ = committed_ = landmark_.number;
      feed_ = std::make_unique<Feed>(context_.loop, std::move(opened->subscription),
                                     [this](const Item& item) { on_item(item); });
    } else {
      context_.log("warn", "mqtt.open", std::string{kept_topic} + ": " + opened.error().detail);
    }
    for (const Done& waiter : std::exchange(waiting_, {})) waiter(opened ? Result<void>{} : opened.error());
  });
}

void KeptLog::find_change(const Landmark& landmark, std::function<void(Result<std::uint64_t>)> done) {
  read(landmark.number, [this, topic = topic_, landmark,
                         done = std::move(done)](const Result<KeptPagePtr>& page) {
    if (!page) return done(page.error());
    // An event that has expired proves nothing. The session then counts a gap when it reads.
    const auto& entries = (*page)->entries;
    const auto at = std::ranges::find(entries, landmark.number, &KeptPage::Entry::number);
    const bool replaced = at != entries.end() && landmark.time != WallTime{} && landmark.time != at->time;
    if ((*page)->covers(landmark.number) && !replaced) return done(std::uint64_t{0});
    constexpr auto clock_skew_max = std::chrono::minutes{1};
    context_.loop.spawn(context_.calls.bounds(topic, std::max(landmark.time - clock_skew_max, WallTime{})),
                        [done](const Result<LogBounds>& bounds) {
                          done(bounds ? Result<std::uint64_t>{bounds->at_time} : bounds.error());
                        });
  });
}

void KeptLog::when_handled(std::uint64_t number, Loop::Task task) {
  if (!feed_ || number <= handled_) return task();
  waiters_.emplace(number,
                   Waiter{std::move(task), std::chrono::steady_clock::now() + std::chrono::seconds{2}});
  check_soon();
}

void KeptLog::release_waiters() {
  while (!waiters_.empty() && waiters_.begin()->first <= handled_)
    waiters_.extract(waiters_.begin()).mapped().task();
}

// When one waiter's time is over, those for lower numbers go first, so that their order holds.
void KeptLog::check_soon() {
  if (check_ || (held_.empty() && waiters_.empty())) return;
  check_ = context_.loop.after(std::chrono::milliseconds{100}, [this] {
    check_.reset();
    resume();
    const auto now = std::chrono::steady_clock::now();
    std::uint64_t overdue = 0;
    for (const auto& [number, waiter] : waiters_)
      if (waiter.until <= now) overdue = number;
    while (!waiters_.empty() && waiters_.begin()->first <= overdue)
      waiters_.extract(waiters_.begin()).mapped().task();
    check_soon();
  });
}

bool KeptLog::must_wait(const Item& item) const {
  const auto* event = std::get_if<Event>(&item);
  return event != nullptr && must_wait_(*event);
}

void KeptLog::on_item(const Item& item) {
  if (held_.empty() && !must_wait(item)) return handle(item);
  held_.push_back({item, std::chrono::steady_clock::now() + std::chrono::seconds{1}});
  check_soon();
}

void KeptLog::resume() {
  while (!held_.empty() &&
         (!must_wait(held_.front().item) || held_.front().until <= std::chrono::steady_clock::now())) {
    const Item item = std::move(held_.front().item);
    held_.pop_front();
    handle(item);
  }
}

void KeptLog::handle(const Item& item) {
  if (const auto* status = std::get_if<Status>(&item)) {
    if (status->kind != Status::Kind::topic_refused) return;
    context_.log("warn", "mqtt.restarted", status->detail);
    return context_.loop.defer([this, item] {
      feed_.reset();
      held_.clear();
      pages_->close();
      handled_ = committed_ = 0;
      landmark_ = {};
      handler_(item);
    });
  }
  const auto* event = std::get_if<Event>(&item);
  const auto* gap = std::get_if<Gap>(&item);
  const std::uint64_t last = event != nullptr ? event->number() : gap != nullptr ? gap->last : 0;
  if (last <= handled_) return;
  if (const std::uint64_t skipped = event != nullptr ? last - 1 : last; skipped > handled_)
    handler_(Gap{std::string{kept_topic}, std::nullopt, handled_ + 1, skipped, Gap::Reason::lost});
  if (event != nullptr) {
    landmark_ = {last, event->time()};
    handler_(item);
  }
  handled_ = last;
  release_waiters();
}

}  // namespace boato::gateway::mqtt
