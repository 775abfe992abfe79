// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/subscribing.hpp"

#include "node/host/api/lookup.hpp"
#include "node/host/api/queue_opening.hpp"
#include "node/host/api/topic_calls.hpp"
#include "node/host/delivery/subscription_state.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"

#include <chrono>
#include <thread>

namespace boato {
namespace {

// The positions of a cursor only grow. A durable subscription therefore deletes its cursor and begins
// another.
Result<void> seek(PeerCommon& peer, SubscriptionState& subscription, Start to, Duration within) {
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  const auto on_loop = [&](auto step) -> Result<void> {
    return peer.inbox.call([&] { return step(peer.host->topics(), peer.host->now()); })
        .value_or(peer_closed_error());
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

// Peers publish refusals only while the audit topic exists, and a pattern creates no topic. If the pattern
// matches the audit topic, the result keeps that topic open. Otherwise it is null.
Async<std::shared_ptr<Subscription>> hold_audit_topic(PeerCommon& peer, const std::string& pattern) {
  if (!has_wildcard(pattern) || !pattern_takes(pattern, audit_topic)) co_return nullptr;
  auto held = start_subscription(peer, audit_topic, {}, [](const Item&) {});
  if (!held) co_return nullptr;
  co_await peer.host->calls().until(
      [&] { return peer.host->core().directory().find(audit_topic) != nullptr; },
      deadline_after(peer, std::chrono::seconds{5}));
  co_return std::make_shared<Subscription>(std::move(*held));
}

Result<void> check_subscribe_options(std::string_view pattern, const SubscribeOptions& options) {
  if (options.optimistic &&
      (pattern.find_first_of("+#") != std::string_view::npos || options.from.kind() != Start::Kind::now ||
       !options.durable.empty() || options.order.value_or(Order::total) < Order::total ||
       options.when_full != WhenFull::lag || options.show_filtered))
    return Error{Errc::not_allowed,
                 "an optimistic subscription needs an exact topic name, the topic's own order and "
                 "WhenFull::lag, and cannot use history, a durable name or show_filtered"};
  if (options.durable.size() > 255 || !is_utf8(options.durable))
    return Error{Errc::bad_name,
                 "the name of a durable subscription must be UTF-8 without NUL, of at most 255 bytes"};
  return {};
}

}  // namespace

Result<Subscription> start_subscription(PeerCommon& peer, std::string_view pattern, SubscribeOptions options,
                                        std::function<void(const Item&)> handler,
                                        std::optional<EventFilter> filter,
                                        std::shared_ptr<Subscription> companion) {
  const std::shared_ptr<PeerCommon> common = peer.shared_from_this();
  if (const auto allowed = common->rights.check(Right::subscribe, pattern); !allowed) return allowed.error();
  const bool polled = !handler;
  const auto state = std::make_shared<SubscriptionState>(std::string{pattern}, std::move(options),
                                                         std::move(handler), peer.read_budget.get());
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
    return posted ? answer->take() : peer_closed_error();
  };
  owner.seek = [common, weak](Start to, Duration within) { return seek(*common, *weak.lock(), to, within); };
  state->set_owner(std::move(owner));
  if (const auto added = peer.host->topics().subscribe(peer.host->now(), state, std::move(filter)); !added)
    return added.error();
  return SubscriptionAccess::make(state);
}

ApiCall<Subscription> subscribe_call(PeerCommon& peer, std::string pattern, SubscribeOptions options,
                                     std::function<void(const Item&)> handler) {
  if (!is_topic_pattern(pattern))
    co_return Error{
        Errc::bad_name,
        "'" + pattern +
            "' is not a topic name or pattern: it needs 1 to 16 non-empty levels and at "
            "most 255 bytes of UTF-8 without control characters; '+' must be a whole level, and '#' "
            "must be the whole last level"};
  if (const auto distinct = check_no_lookalike(peer.host->core(), pattern); !distinct)
    co_return distinct.error();
  if (options.on_loop && (!handler || !options.group.empty()))
    co_return Error{Errc::not_allowed, "on_loop needs a subscription with a handler and without a group"};
  if (!options.group.empty())
    co_return co_await join_consumer_group(peer, pattern, options, std::move(handler));
  std::optional<EventFilter> filter;
  if (!options.where.empty()) {
    auto predicate = Predicate::parse(options.where);
    if (!predicate) co_return Error{Errc::bad_predicate, to_text(predicate.error(), options.where)};
    if (!predicate->takes_all()) filter.emplace(std::move(*predicate));
  }
  // History belongs to one carrier, so a pattern can read it only within a prefix topic.
  if ((options.from.kind() != Start::Kind::now || !options.durable.empty()) && has_wildcard(pattern)) {
    const auto carrier = co_await look_up_topic(peer, pattern, std::chrono::seconds{5});
    if (!carrier) co_return carrier.error();
    if (!*carrier)
      co_return Error{
          Errc::not_allowed,
          "history and durable subscriptions need an exact topic name, or a pattern within a prefix "
          "topic, not " +
              pattern};
  }
  if (const auto valid = check_subscribe_options(pattern, options); !valid) co_return valid.error();
  // A pattern is ready when its known topics are, and a leaf knows none before it has asked.
  if (Host& host = *peer.host; peer.is_leaf && has_wildcard(pattern))
    co_await host.calls().until([&] { return host.core().look_up(host.now(), pattern); });
  auto audit = co_await hold_audit_topic(peer, pattern);
  co_return start_subscription(peer, pattern, std::move(options), std::move(handler), std::move(filter),
                               std::move(audit));
}

ApiCall<void> forget_call(PeerCommon& peer, std::string topic, std::string durable, Duration within) {
  if (durable.empty()) co_return Error{Errc::bad_name, "the name of the durable subscription is empty"};
  if (const auto allowed = peer.rights.check(Right::administer, topic); !allowed) co_return allowed;
  SubscribeOptions options;
  options.durable = std::move(durable);
  options.commit = Commit::manual;
  const auto subscription = co_await subscribe_call(peer, std::move(topic), std::move(options), nullptr);
  if (!subscription) co_return subscription.error();
  Host& host = *peer.host;
  co_await host.calls().sleep_until(host.now());  // a turn opens the subscription's reader
  const auto answer = std::make_shared<Answer<Result<void>>>();
  host.topics().save(host.now(), &SubscriptionAccess::state(*subscription), within, true, answer);
  co_await host.calls().until([&] { return answer->given(); });
  co_return answer->take();
}

}  // namespace boato
