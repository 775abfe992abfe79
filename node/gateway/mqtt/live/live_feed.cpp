// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/live/live_feed.hpp"

#include "node/gateway/mqtt/events/events.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

bool any_covers(const std::vector<KeyTerm>& summary, const KeyTerm& term) {
  return std::ranges::any_of(summary, [&](const KeyTerm& wider) { return wider.covers(term); });
}

}  // namespace

LiveFeed::LiveFeed(Context& context, Fences& fences, std::function<void(const Item&)> handler)
    : context_{context}, fences_{fences}, handler_{std::move(handler)} {
  narrowing_ = context_.loop.every(std::chrono::seconds{10}, [this] {
    if (too_wide_ && !subscribing_) subscribe();
  });
}

std::shared_ptr<void> LiveFeed::want(std::string_view filter) {
  const auto at = terms_.try_emplace(KeyTerm::of(filter), 0).first;
  ++at->second;
  too_narrow_ = too_narrow_ || !any_covers(summary_, at->first);
  return {this, [at](LiveFeed* self) {
            if (--at->second > 0) return;
            self->terms_.erase(at);
            self->too_wide_ = true;
          }};
}

void LiveFeed::when_ready(Done done) {
  if (!too_narrow_ && !subscribing_) return done({});
  waiting_.push_back(std::move(done));
  if (!subscribing_) subscribe();
}

void LiveFeed::subscribe() {
  too_narrow_ = too_wide_ = false;
  std::vector<KeyTerm> summary = summarize(terms_);
  if (summary == summary_ || summary.empty()) {
    if (summary.empty()) feed_.reset();
    summary_ = std::move(summary);
    for (const Done& done : std::exchange(waiting_, {})) done({});
    return;
  }
  subscribing_ = true;
  const std::string where = "(" + predicate_of(summary) + ") AND ($publisher <> '" +
                            to_text(context_.peer.id()) + "' OR mqtt.client IS NULL)";
  context_.loop.spawn(subscribe_ready(context_.calls, std::string{live_topic}, where),
                      [this, summary, asked = waiting_.size()](Result<Subscription> subscription) {
                        const Result<void> outcome = subscription ? Result<void>{} : subscription.error();
                        on_subscribed(std::move(subscription), summary);
                        fences_.renew([this, asked, outcome] { answer(asked, outcome); });
                      });
}

// The first `asked` callers had waited for this subscription. The others may need another one.
void LiveFeed::answer(std::size_t asked, const Result<void>& outcome) {
  subscribing_ = false;
  std::vector<Done> waiting = std::exchange(waiting_, {});
  for (std::size_t index = 0; index < waiting.size(); ++index) {
    if (index < asked)
      waiting[index](outcome);
    else
      when_ready(std::move(waiting[index]));
  }
}

bool LiveFeed::awaits(const EventId& event, std::string_view key) const {
  if (event.publisher == context_.peer.id() || !any_covers(summary_, {std::string{key}, true})) return false;
  const auto has = [&](const std::map<PeerId, EventId>& last) {
    const auto at = last.find(event.publisher);
    return at != last.end() && at->second.seq >= event.seq;
  };
  return !has(newest_) && !has(fences_.newest()->last);
}

void LiveFeed::on_subscribed(Result<Subscription> subscription, std::vector<KeyTerm> summary) {
  if (subscription) {
    // The old subscription has the events that came before the new one was ready. Its queue is bounded.
    for (int batch = 0; batch < 256 && feed_ && feed_->poll();) ++batch;
    feed_ = std::make_unique<Feed>(context_.loop, std::move(*subscription),
                                   [this](const Item& item) { on_item(item); });
    summary_ = std::move(summary);
  } else {
    context_.log("warn", "mqtt.subscribe", std::string{live_topic} + ": " + subscription.error().detail);
  }
  too_narrow_ =
      !std::ranges::all_of(terms_, [&](const auto& entry) { return any_covers(summary_, entry.first); });
}

void LiveFeed::on_item(const Item& item) {
  if (const auto* event = std::get_if<Event>(&item)) {
    constexpr std::size_t publishers_max = 65536;
    if (newest_.size() > publishers_max) newest_.clear();
    const EventId id = event->id();
    EventId& newest = newest_[id.publisher];
    if (id.incarnation == newest.incarnation && id.seq <= newest.seq) return;
    newest = id;
  }
  handler_(item);
}

}  // namespace boato::gateway::mqtt
