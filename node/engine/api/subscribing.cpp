// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/subscribing.hpp"

#include "node/engine/api/name_checks.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/delivery/subscription_state.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"

#include <chrono>

namespace boato {
namespace {

ApiCall<void> save_cursor(PeerCommon& peer, const SubscriptionState* subscription, Duration within,
                          bool forget) {
  Engine& engine = *peer.engine;
  const auto answer = std::make_shared<Answer<Result<void>>>();
  engine.topics().save(engine.now(), subscription, within, forget, answer);
  co_await engine.calls().until([&] { return answer->given(); });
  co_return answer->take();
}

struct SaveAhead {
  std::uint64_t round = 0;
  std::shared_ptr<Answer<Result<void>>> answer;
};

// The save outlasts the call. If each call began another, none would succeed where a round trip takes longer.
ApiCall<void> save_ahead(PeerCommon& peer, const SubscriptionState* subscription, SaveAhead& save,
                         std::uint64_t round) {
  constexpr Duration save_within = std::chrono::minutes{1}, call_within = std::chrono::seconds{1};
  Engine& engine = *peer.engine;
  if (std::exchange(save.round, round) != round) {
    save.answer = std::make_shared<Answer<Result<void>>>();
    engine.topics().save(engine.now(), subscription, save_within, false, save.answer);
  }
  const auto answer = save.answer;
  const bool in_time =
      co_await engine.calls().until([&] { return answer->given(); }, engine.now() + call_within);
  if (!in_time)
    co_return Error{Errc::timeout, "too few replicas confirmed in time that they stored the cursor"};
  save.round = 0;
  co_return answer->take();
}

// Repeats a step for as long as it answers would_block.
ApiCall<void> repeat_step(Engine& engine, std::function<Result<void>()> step, Time deadline) {
  constexpr Duration pause = std::chrono::milliseconds{2};
  for (;;) {
    const Result<void> result = step();
    if (result || result.error().code != Errc::would_block) co_return result;
    if (engine.now() >= deadline) co_return Error{Errc::timeout, result.error().detail};
    co_await engine.calls().sleep_until(engine.now() + pause);
  }
}

// The positions of a cursor only grow. A durable subscription therefore deletes its cursor and begins
// another.
ApiCall<void> move_subscription(PeerCommon& peer, SubscriptionState& subscription, Start to,
                                Duration within) {
  Engine& engine = *peer.engine;
  const Time deadline = deadline_after(peer, within);
  const auto check = [&] { return engine.topics().check_seek(engine.now(), &subscription, to); };
  const auto is_stored = [&] { return engine.topics().check_cursor_stored(&subscription); };
  const auto possible = co_await repeat_step(engine, check, deadline);
  if (!possible) co_return possible;
  if (!subscription.durable()) co_return engine.topics().seek(engine.now(), &subscription, to);
  const auto forgotten = co_await subscription.forget(within);
  if (!forgotten && forgotten.error().code == Errc::fenced) co_return forgotten;
  if (auto moved = engine.topics().seek(engine.now(), &subscription, to); !moved) co_return moved;
  if (!forgotten && forgotten.error().code != Errc::no_such) co_return forgotten;
  co_return co_await repeat_step(engine, is_stored, deadline);
}

ApiCall<void> seek_call(PeerCommon& peer, SubscriptionState& subscription, Start to, Duration within,
                        std::thread::id caller) {
  const auto moved = co_await move_subscription(peer, subscription, to, within);
  co_await peer.engine->calls().until([&] { return !subscription.handles_outdated_beside(caller); });
  co_return moved;
}

// The handler gets its next event only after the replicas keep the commit, however long that takes.
Async<> commit_for_handler(PeerCommon& peer, std::shared_ptr<SubscriptionState> subscription) {
  constexpr Duration retry_after = std::chrono::milliseconds{100};
  for (;;) {
    const auto stored = co_await subscription->commit_ahead();
    if (stored) break;
    co_await peer.engine->calls().sleep_until(deadline_after(peer, retry_after));
  }
  peer.engine->topics().schedule(subscription.get());
}

// Peers publish refusals only while the audit topic exists, and a pattern creates no topic. If the pattern
// matches the audit topic, the result keeps that topic open. Otherwise it is null.
Async<std::shared_ptr<Subscription>> hold_audit_topic(PeerCommon& peer, const std::string& pattern) {
  if (!has_wildcard(pattern) || !pattern_takes(pattern, audit_topic)) co_return nullptr;
  auto held = start_subscription(peer, audit_topic, {}, [](const Item&) {});
  if (!held) co_return nullptr;
  co_await peer.engine->calls().until(
      [&] { return peer.engine->core().directory().find(audit_topic) != nullptr; },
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

Result<void> give_flag(PeerCommon& peer, ItemSource& source) {
  const auto flag = peer.waker->make_flag();
  if (!flag)
    return Error{Errc::too_large,
                 "the process has run out of file descriptors for subscriptions (ulimit -n)"};
  source.set_flag(flag);
  return {};
}

Result<Subscription> start_subscription(PeerCommon& peer, std::string_view pattern, SubscribeOptions options,
                                        std::function<void(const Item&)> handler,
                                        std::optional<EventFilter> filter,
                                        std::shared_ptr<Subscription> companion, Time called_at) {
  const std::shared_ptr<PeerCommon> common = peer.shared_from_this();
  if (const auto allowed = common->rights.check(Right::subscribe, pattern); !allowed) return allowed.error();
  const bool polled = !handler;
  const auto state = std::make_shared<SubscriptionState>(std::string{pattern}, std::move(options),
                                                         std::move(handler), peer.read_budget.get());
  if (polled)
    if (const auto flagged = give_flag(peer, *state); !flagged) return flagged.error();
  // Weak: the state is what its owner's callbacks speak of.
  const std::weak_ptr<SubscriptionState> weak{state};
  const auto on_loop = [common, weak](auto act) {
    common->waker->post([common, weak, act] {
      if (const auto self = weak.lock()) act(*common->engine, self.get());
    });
  };
  SubscriptionState::Owner owner;
  owner.drained = [on_loop] {
    on_loop([](Engine& engine, const SubscriptionState* s) { engine.topics().refill(s); });
  };
  owner.resumed = [on_loop] {
    on_loop([](Engine& engine, const SubscriptionState* s) { engine.topics().schedule(s); });
  };
  owner.cancelled = [on_loop, companion = std::move(companion)] {
    if (companion) companion->cancel();
    on_loop([](Engine& engine, const SubscriptionState* s) { engine.topics().unsubscribe(engine.now(), s); });
  };
  owner.save = [common, raw = state.get()](Duration within, bool forget) {
    return save_cursor(*common, raw, within, forget);
  };
  owner.save_ahead = [common, raw = state.get(), save = std::make_shared<SaveAhead>()](std::uint64_t round) {
    return save_ahead(*common, raw, *save, round);
  };
  owner.seek = [common, raw = state.get()](Start to, Duration within, std::thread::id caller) {
    return seek_call(*common, *raw, to, within, caller);
  };
  owner.holds_back = [common, weak] {
    common->waker->post([common, weak] {
      if (auto self = weak.lock())
        common->engine->calls().start(commit_for_handler(*common, std::move(self)));
    });
  };
  state->set_owner(std::move(owner));
  if (const auto added =
          peer.engine->topics().subscribe(peer.engine->now(), state, std::move(filter), called_at);
      !added)
    return added.error();
  return SubscriptionAccess::make(peer, state);
}

ApiCall<Subscription> subscribe_call(PeerCommon& peer, std::string pattern, SubscribeOptions options,
                                     std::function<void(const Item&)> handler, Time called_at) {
  called_at = std::min(called_at, peer.engine->now());
  if (!is_topic_pattern(pattern))
    co_return Error{
        Errc::bad_name,
        "'" + pattern +
            "' is not a topic name or pattern: it needs 1 to 16 non-empty levels and at "
            "most 255 bytes of UTF-8 without control characters; '+' must be a whole level, and '#' "
            "must be the whole last level"};
  if (const auto distinct = check_no_lookalike(peer.engine->core(), pattern); !distinct)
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
  if (Engine& engine = *peer.engine; peer.is_leaf && has_wildcard(pattern))
    co_await engine.calls().until([&] { return engine.core().look_up(engine.now(), pattern); });
  auto audit = co_await hold_audit_topic(peer, pattern);
  co_return start_subscription(peer, pattern, std::move(options), std::move(handler), std::move(filter),
                               std::move(audit), called_at);
}

ApiCall<void> forget_call(PeerCommon& peer, std::string topic, std::string durable, Duration within) {
  if (durable.empty()) co_return Error{Errc::bad_name, "the name of the durable subscription is empty"};
  if (const auto allowed = peer.rights.check(Right::administer, topic); !allowed) co_return allowed;
  SubscribeOptions options;
  options.durable = std::move(durable);
  options.commit = Commit::manual;
  const auto subscription = co_await subscribe_call(peer, std::move(topic), std::move(options), nullptr);
  if (!subscription) co_return subscription.error();
  Engine& engine = *peer.engine;
  co_await engine.calls().sleep_until(engine.now());  // a turn opens the subscription's reader
  co_return co_await SubscriptionAccess::state(*subscription).forget(within);
}

}  // namespace boato
