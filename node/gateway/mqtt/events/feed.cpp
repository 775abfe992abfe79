// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/events/feed.hpp"

namespace boato::gateway::mqtt {

Async<Result<Subscription>> subscribe_ready(AsyncPeer& peer, std::string topic, std::string where) {
  SubscribeOptions options{.where = std::move(where)};
  auto subscription = co_await peer.subscribe(std::move(topic), std::move(options), nullptr);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{2};
  while (subscription && std::chrono::steady_clock::now() < deadline) {
    const auto items = co_await peer.poll(*subscription, std::chrono::milliseconds{200}, 1);
    if (!items) co_return items.error();
    const auto* status = items->empty() ? nullptr : std::get_if<Status>(&items->front());
    if (status != nullptr && status->kind == Status::Kind::ready) break;
  }
  co_return std::move(subscription);
}

Feed::Feed(Loop& loop, Subscription subscription, std::function<void(const Item&)> handler)
    : subscription_{std::move(subscription)},
      handler_{std::move(handler)},
      watch_{loop.watch(subscription_.poll_fd(), [this] { poll(); })} {}

bool Feed::poll() {
  const auto items = subscription_.poll(Duration{0}, 1024);
  if (!items) {
    watch_.reset();
    return false;
  }
  for (const Item& item : *items) handler_(item);
  return !items->empty();
}

}  // namespace boato::gateway::mqtt
