// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/subscribing.hpp"

#include "node/host/delivery/subscription_state.hpp"
#include "node/host/host.hpp"
#include "node/util/units.hpp"

#include <chrono>
#include <thread>

namespace boato {
namespace {

Error peer_is_closed() { return {Errc::closed, "the peer is closed"}; }

// The positions of a cursor only grow. A durable subscription therefore deletes its cursor and begins
// another.
Result<void> seek(PeerCommon& peer, SubscriptionState& subscription, Start to, Duration within) {
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  const auto on_loop = [&](auto step) -> Result<void> {
    return peer.inbox.call([&] { return step(peer.host->topics(), peer.host->now()); })
        .value_or(peer_is_closed());
  };
  // Repeats a step for as long as it answers would_block.
  const auto await = [&](auto step) -> Result<void> {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds{2})) {
      Result<void> result = on_loop(step);
      if (result || result.error().code != Errc::would_block) return result;
      if (std::chrono::steady_clock::now() >= deadline) return Error{Errc::timeout, result.error().detail};
    }
  };
  const auto check = [&](LocalTopics& topics, Time now) { return topics.check_seek(now, &subscription, to); };
  const auto move = [&](LocalTopics& topics, Time now) { return topics.seek(now, &subscription, to); };
  const auto ready = [&](LocalTopics& topics, Time) { return topics.check_cursor_stored(&subscription); };
  if (auto possible = await(check); !possible) return possible;
  if (!subscription.durable()) return on_loop(move);
  Result<void> forgotten = subscription.forget(within);
  if (!forgotten && forgotten.error().code == Errc::fenced) return forgotten;
  if (auto moved = on_loop(move); !moved) return moved;
  if (!forgotten && forgotten.error().code != Errc::no_such) return forgotten;
  return await(ready);
}

}  // namespace

Result<Subscription> start_subscription(const std::shared_ptr<PeerCommon>& common, std::string_view pattern,
                                        SubscribeOptions options, std::function<void(const Item&)> handler,
                                        std::optional<EventFilter> filter,
                                        std::shared_ptr<Subscription> companion) {
  if (const auto allowed = common->rights.check(Right::subscribe, pattern); !allowed) return allowed.error();
  const bool polled = !handler;
  const auto state =
      std::make_shared<SubscriptionState>(std::string{pattern}, std::move(options), std::move(handler));
  if (polled && state->poll_fd() < 0)
    return Error{Errc::too_large,
                 "the process has run out of file descriptors for subscriptions (ulimit -n)"};
  // Weak: the state is what its owner's callbacks speak of.
  const std::weak_ptr<SubscriptionState> weak{state};
  const auto on_loop = [common, weak](auto act) {
    common->inbox.post([common, weak, act] {
      if (const auto self = weak.lock()) act(*common->host, self.get());
    });
  };
  SubscriptionState::Owner owner;
  owner.drained = [on_loop] {
    on_loop([](Host& host, const SubscriptionState* s) { host.topics().refill(s); });
  };
  owner.resumed = [on_loop] {
    on_loop([](Host& host, const SubscriptionState* s) { host.topics().schedule(s); });
  };
  owner.cancelled = [on_loop, companion = std::move(companion)] {
    if (companion) companion->cancel();
    on_loop([](Host& host, const SubscriptionState* s) { host.topics().unsubscribe(host.now(), s); });
  };
  owner.save = [common, weak](Duration within, bool forget) -> Result<void> {
    const auto answer = std::make_shared<Answer<Result<void>>>();
    const bool posted = common->inbox.post([common, weak, within, forget, answer] {
      const auto self = weak.lock();
      common->host->topics().save(common->host->now(), self.get(), within, forget, answer);
    });
    return posted ? answer->take() : peer_is_closed();
  };
  owner.seek = [common, weak](Start to, Duration within) { return seek(*common, *weak.lock(), to, within); };
  state->set_owner(std::move(owner));
  const auto done = common->inbox.call([&]() -> Result<void> {
    return common->host->topics().subscribe(common->host->now(), state, std::move(filter));
  });
  if (!done) return peer_is_closed();
  if (!*done) return done->error();
  return SubscriptionAccess::make(state);
}

}  // namespace boato
