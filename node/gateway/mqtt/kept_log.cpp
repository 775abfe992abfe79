// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/kept_log.hpp"

#include "node/gateway/common/table.hpp"
#include "node/gateway/mqtt/events.hpp"

namespace boato::gateway::mqtt {

Result<KeptLog::Opened> KeptLog::open_topic(Peer& peer, const Contract& contract) {
  auto topic = find_or_declare(peer, kept_topic, contract);
  if (!topic) return topic.error();
  // A topic in memory refuses Start::number() if the peer has another subscription to it.
  auto subscription = subscribe_ready(peer, kept_topic, "");
  if (!subscription) return subscription.error();
  const auto bounds = topic->bounds({}, std::chrono::seconds{3});
  if (!bounds) return bounds.error();
  return Opened{std::move(*topic), std::move(*subscription), bounds->last};
}

void KeptLog::open(Done done) {
  if (feed_) return done ? done({}) : void();
  if (done) waiting_.push_back(std::move(done));
  if (std::exchange(opening_, true)) return;
  const Settings& settings = context_.settings;
  const Contract contract{.order = Order::total,
                          .durability = settings.durability(),
                          .retain_for = settings.duration("mqtt.retain_for"),
                          .retain_bytes = settings.number("mqtt.retain_bytes")};
  context_.loop.work([&peer = context_.peer, contract] { return open_topic(peer, contract); },
                     [this](Result<Opened> opened) {
                       opening_ = false;
                       if (opened) {
                         topic_ = std::move(opened->topic);
                         handled_ = committed_ = opened->last;
                         feed_ = std::make_unique<Feed>(context_.loop, std::move(opened->subscription),
                                                        [this](const Item& item) { on_item(item); });
                       } else {
                         context_.log("warn", "mqtt.open",
                                      std::string{kept_topic} + ": " + opened.error().detail);
                       }
                       for (const Done& waiter : std::exchange(waiting_, {}))
                         waiter(opened ? Result<void>{} : opened.error());
                     });
}

void KeptLog::on_committed(std::uint64_t number) {
  committed_ = std::max(committed_, number);
  if (feed_ && number > handled_) feed_->poll();
}

void KeptLog::read(std::uint64_t first, std::function<void(Result<LogPage>)> done) {
  constexpr std::size_t page_bytes = std::size_t{256} << 10;
  context_.loop.work(
      [topic = topic_, first]() -> Result<LogPage> {
        auto page = topic.read(first, page_bytes);
        if (!page || !page->end || !page->events.empty() || !page->gaps.empty()) return page;
        const auto bounds = topic.bounds();
        if (!bounds) return bounds.error();
        page->next = std::min(first, bounds->last + 1);
        return page;
      },
      std::move(done));
}

void KeptLog::on_item(const Item& item) {
  if (const auto* status = std::get_if<Status>(&item)) {
    if (status->kind != Status::Kind::topic_refused) return;
    context_.log("warn", "mqtt.restarted", status->detail);
    return context_.loop.defer([this, item] {
      feed_.reset();
      handled_ = committed_ = 0;
      handler_(item);
    });
  }
  const auto* event = std::get_if<Event>(&item);
  const auto* gap = std::get_if<Gap>(&item);
  const std::uint64_t last = event != nullptr ? event->number() : gap != nullptr ? gap->last : 0;
  if (last <= handled_) return;
  if (const std::uint64_t skipped = event != nullptr ? last - 1 : last; skipped > handled_)
    handler_(Gap{std::string{kept_topic}, std::nullopt, handled_ + 1, skipped, Gap::Reason::lost});
  if (event != nullptr) handler_(item);
  handled_ = last;
}

}  // namespace boato::gateway::mqtt
