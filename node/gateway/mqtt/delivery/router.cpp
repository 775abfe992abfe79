// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/router.hpp"

#include "node/gateway/mqtt/delivery/subscriber.hpp"
#include "node/gateway/mqtt/events/events.hpp"

#include <algorithm>
#include <array>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t predicates_max = 256;

Async<Result<std::vector<Subscription>>> subscribe_where(AsyncPeer& peer, std::string where) {
  const std::array<std::string_view, 2> topics{live_topic, kept_topic};
  std::vector<Subscription> subscriptions;
  for (const std::string_view topic : topics) {
    auto subscription = co_await subscribe_ready(peer, std::string{topic}, where);
    if (!subscription) co_return subscription.error();
    subscriptions.push_back(std::move(*subscription));
  }
  co_return std::move(subscriptions);
}

}  // namespace

void Router::select(const std::string& where, std::function<void(const Selected&)> done) {
  std::erase_if(selections_, [](const auto& entry) { return entry.second.expired(); });
  if (const auto known = selections_.find(where); known != selections_.end())
    return done(known->second.lock());
  if (selections_.size() >= predicates_max)
    return done(Error{Errc::too_large, "the clients use too many predicates"});
  context_.loop.spawn(subscribe_where(context_.calls, where),
                      [this, where, done = std::move(done)](Result<std::vector<Subscription>> subscriptions) {
                        if (!subscriptions) return done(subscriptions.error());
                        const auto selection = std::make_shared<Selection>();
                        const std::shared_ptr<FilterTree> tree{selection, &selection->tree};
                        for (Subscription& subscription : *subscriptions)
                          selection->feeds.push_back(std::make_unique<Feed>(
                              context_.loop, std::move(subscription),
                              [this, target = tree.get()](const Item& item) { on_item(*target, item); }));
                        selections_[where] = tree;
                        done(tree);
                      });
}

void Router::on_item(const FilterTree& tree, const Item& item) {
  if (const auto* event = std::get_if<Event>(&item); event != nullptr && !tree.empty()) {
    const MessagePtr message = message_of(*event);
    message&&& tree == tree_.get() ? route(message) : route(tree, message, 0);
  }
  if (const auto* gap = std::get_if<Gap>(&item); gap != nullptr && !tree.empty())
    context_.counts.drops["gap"] += gap->last - gap->first + 1;
}

void Router::route(const MessagePtr& message) {
  if (message->after <= kept_.handled()) return route(*tree_, message, 0);
  constexpr std::size_t delayed_bytes_max = std::size_t{64} << 20;
  if (delayed_bytes_ >= delayed_bytes_max) return void(++context_.counts.drops["gap"]);
  delayed_bytes_ += message->size();
  kept_.when_handled(message->after, [this, message](const Result<void>& handled) {
    delayed_bytes_ -= message->size();
    handled ? route(*tree_, message, 0) : route(message);
  });
}

void Router::route(const FilterTree& tree, const MessagePtr& message, std::uint64_t number) {
  if (tree.empty()) return;
  if (!message) return void(++context_.counts.drops["bad_name"]);
  found_.clear();
  tree.match(message->name, found_);
  std::ranges::sort(found_, {}, &Route::subscriber);
  for (auto first = found_.begin(); first != found_.end();) {
    Subscriber* subscriber = (*first)->subscriber;
    const auto last = std::find_if(first, found_.end(),
                                   [&](const Route* route) { return route->subscriber != subscriber; });
    subscriber->offer(message, number, {first, last});
    first = last;
  }
}

}  // namespace boato::gateway::mqtt
