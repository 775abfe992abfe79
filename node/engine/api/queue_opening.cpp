// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/queue_opening.hpp"

#include <boato/compaction.hpp>

#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/queue_events.hpp"
#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/base/placement.hpp"
#include "node/engine/queues/binding.hpp"
#include "node/engine/queues/descriptions.hpp"
#include "node/engine/queues/group_feed.hpp"
#include "node/util/units.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {
namespace {

constexpr Duration unknown_after = std::chrono::seconds{1};
constexpr Duration lease_least = std::chrono::milliseconds{10};

Duration time_until(const PeerCommon& peer, Time deadline) {
  return std::max(Duration{0}, deadline - peer.engine->now());
}

Result<void> check_queue_name(std::string_view name) {
  if (is_topic_name(name) && is_topic_name(queue::topic_of(name))) return {};
  return Error{Errc::bad_name,
               "'" + std::string{name} +
                   "' is not a queue name: it needs 1 to 14 non-empty levels and at most 243 bytes "
                   "of UTF-8 without control characters, '+' and '#'"};
}

Result<std::string> canonical_predicate(const std::string& where) {
  if (where.empty()) return where;
  const auto predicate = Predicate::parse(where);
  if (!predicate) return Error{Errc::bad_predicate, to_text(predicate.error(), where)};
  return predicate->takes_all() ? std::string{} : predicate->text();
}

// It also makes the predicate canonical, so that equal ones compare equal.
Result<void> check_queue_options(std::string_view name, QueueOptions& options) {
  if (options.lease < lease_least || options.lease > queue::duration_max)
    return Error{Errc::bad_config, "a lease must last from 10ms to 100 years"};
  if (options.dead_letter == name)
    return Error{Errc::bad_config, "a queue cannot be its own dead-letter queue"};
  if (options.discard && !options.dead_letter.empty())
    return Error{Errc::bad_config,
                 "a queue cannot both discard its dead messages and have a dead-letter queue"};
  if (options.keyed && (!options.priority.empty() || options.drop_oldest))
    return Error{Errc::bad_config,
                 "a keyed queue keeps its order, so it can have no priorities and drop no messages"};
  if (options.drop_oldest && options.depth_max == 0 && options.bytes_max == 0)
    return Error{Errc::bad_config,
                 "a queue that drops its oldest messages needs a limit on its depth or its bytes"};
  if (!options.dead_letter.empty())
    if (auto valid = check_queue_name(options.dead_letter); !valid) return valid;
  if (options.pattern.empty() && (!options.where.empty() || options.from.kind() != Start::Kind::now))
    return Error{Errc::bad_config, "a predicate or a start position needs a pattern to bind the queue to"};
  if (!options.pattern.empty() &&
      (!is_topic_pattern(options.pattern) || pattern_reaches(options.pattern, queue::topic_of(name)) ||
       options.pattern.starts_with(queue::topic_prefix)))
    return Error{Errc::bad_name,
                 "'" + options.pattern + "' is not a topic name or pattern that a queue can be bound to"};
  auto where = canonical_predicate(options.where);
  if (!where) return where.error();
  options.where = std::move(*where);
  auto place = canonical_placement(options.place);
  if (!place) return place.error();
  options.place = std::move(*place);
  if (options.replicas == 0 || options.replicas > wire::contract_replicas_max)
    return Error{Errc::bad_config, "a queue has 1 to 9 replicas"};
  if (!wire::is_contract(contract_of(options)))
    return Error{Errc::too_large, "the binding and the dead-letter queue's name exceed 2,000 bytes together"};
  return {};
}

// Errors: no_such (it stayed unknown for `patience`).
ApiCall<QueueInfo> find_queue(PeerCommon& peer, const std::string& name, Duration patience, Duration within) {
  Engine& engine = *peer.engine;
  const std::string topic = queue::topic_of(name);
  const Time give_up = deadline_after(peer, std::min(patience, within));
  for (;;) {
    if (const auto asked = co_await look_up_topic(peer, topic, within); !asked) co_return asked.error();
    if (auto info = describe_queue(engine.core().directory().find(topic))) co_return std::move(*info);
    if (engine.now() >= give_up)
      co_return Error{Errc::no_such, "there is no queue " + name + ": 'boato queue create' makes one"};
    const Time retry = std::min(give_up, engine.now() + unknown_after / 20);
    co_await engine.calls().sleep_until(retry);
  }
}

Error queue_conflict(const QueueInfo& existing, const QueueOptions& declared) {
  std::string differences;
  const auto compare = [&](auto field, const std::string& what) {
    if (existing.options.*field != declared.*field) differences += (differences.empty() ? "" : ", ") + what;
  };
  const QueueOptions& has = existing.options;
  const auto or_none = [](const std::string& text) { return text.empty() ? "none" : text; };
  compare(&QueueOptions::durability,
          has.durability == Durability::disk ? "durability disk" : "durability memory");
  compare(&QueueOptions::replicas, std::to_string(has.replicas) + " replicas");
  compare(&QueueOptions::lease, "lease " + to_text(has.lease));
  compare(&QueueOptions::tries_max, std::to_string(has.tries_max) + " tries");
  compare(&QueueOptions::dead_letter, "dead-letter queue " + or_none(has.dead_letter));
  compare(&QueueOptions::discard, has.discard ? "dead messages discarded" : "dead messages kept");
  compare(&QueueOptions::depth_max, "depth limit " + std::to_string(has.depth_max));
  compare(&QueueOptions::pattern, "binding " + or_none(has.pattern));
  compare(&QueueOptions::where, "predicate " + or_none(has.where));
  compare(&QueueOptions::keyed, has.keyed ? "order by key" : "no order by key");
  compare(&QueueOptions::priority, "priority attribute " + or_none(has.priority));
  if (!has.priority.empty())
    compare(&QueueOptions::priority_max, "highest priority " + std::to_string(has.priority_max));
  compare(&QueueOptions::single_consumer,
          has.single_consumer ? "a single active consumer" : "any number of consumers");
  compare(&QueueOptions::bytes_max, "byte limit " + std::to_string(has.bytes_max));
  compare(&QueueOptions::drop_oldest,
          has.drop_oldest ? "the oldest message dropped when full" : "puts refused when full");
  if (!declared.place.empty()) compare(&QueueOptions::place, "placement " + or_none(has.place));
  return {Errc::conflict, "the queue " + existing.name + " exists with " +
                              (differences.empty() ? "another start position" : differences)};
}

// Only disk topics and ordered ones have a history.
ApiCall<void> check_history(PeerCommon& peer, const QueueOptions& options, Duration within) {
  if (options.from.kind() == Start::Kind::now || has_wildcard(options.pattern)) co_return {};
  if (const auto asked = co_await look_up_topic(peer, options.pattern, within); !asked)
    co_return asked.error();
  const TopicRecord* carrier = peer.engine->core().domains().carrier(options.pattern);
  if (carrier && (carrier->contract.durability == Durability::disk ||
                  (wire::is_total(carrier->contract.order) && options.from.kind() == Start::Kind::beginning)))
    co_return {};
  co_return Error{Errc::not_allowed,
                  options.pattern + " has no history to start in: create it with durability disk"};
}

// Afterwards the peer knows whether the queue has room, and its binding misses no further event.
ApiCall<void> await_keeper(QueueHandle& queue, Time deadline) {
  const auto answer = std::make_shared<Answer<Result<QueueInfo>>>();
  const auto done = [answer](Result<QueueInfo> info, std::uint64_t) { answer->give(std::move(info)); };
  if (!queue.submit(InfoRequest{done, false})) co_return queue.closed_error();
  const bool answered =
      co_await queue.peer().engine->calls().until([&] { return answer->given(); }, deadline);
  if (!answered)
    co_return queue.timeout_error("no replica of the queue " + *queue.name() + " was ready in time");
  if (const auto info = answer->take(); !info) co_return info.error();
  co_return {};
}

ApiCall<Queue> open_queue(PeerCommon& peer, const std::string& name,
                          const std::optional<QueueOptions>& declared, bool is_free, Time deadline) {
  const auto request = std::make_shared<TopicRequest>();
  request->name = queue::topic_of(name);
  if (declared) request->contract = contract_of(*declared);
  request->is_free = is_free;
  request->within = time_until(peer, deadline);
  auto topic = co_await ask_opener(peer, request);
  if (!topic && topic.error().code == Errc::conflict && declared) {
    const auto existing = co_await find_queue(peer, name, Duration{0}, time_until(peer, deadline));
    if (existing) co_return queue_conflict(*existing, *declared);
  }
  if (!topic) co_return topic.error();
  if (request->declared) {
    const auto stored = co_await store_catalog(peer);
    if (!stored) co_return stored.error();
  }
  const auto handle = peer.engine->queues().open(std::move(*topic));
  if (!handle) co_return Error{Errc::no_such, "the queue " + name + " was removed"};
  if (peer.is_offline) co_return QueueAccess::make(handle);
  const auto served = co_await await_keeper(*handle, deadline);
  const bool has_outbox = !declared && peer.disk_outbox.takes(handle->topic()->contract());
  const auto is_outage = [](Errc code) { return code == Errc::timeout || code == Errc::no_quorum; };
  if (!served && !(has_outbox && is_outage(served.error().code))) co_return served.error();
  co_return QueueAccess::make(handle);
}

ApiCall<Queue> queue_call(PeerCommon& peer, std::string name, std::optional<QueueOptions> options,
                          Duration within);

// Opens the queue as it is, or creates it.
ApiCall<Queue> ensure_queue(PeerCommon& peer, const std::string& name, const QueueOptions& options,
                            Duration within) {
  const auto existing = co_await find_queue(peer, name, Duration{0}, within);
  std::optional<QueueOptions> declared;
  if (!existing) declared = options;
  const auto created = co_await queue_call(peer, name, std::move(declared), within);
  if (created || created.error().code != Errc::conflict) co_return created;
  co_return co_await queue_call(peer, name, std::nullopt, within);
}

// Checks what only a new queue needs, and provides its dead-letter queue.
ApiCall<void> prepare_creation(PeerCommon& peer, const std::string& name, const QueueOptions& options,
                               Duration within) {
  if (const auto allowed = peer.rights.check(Right::administer, queue::topic_of(name)); !allowed)
    co_return allowed;
  if (!options.pattern.empty())
    if (const auto allowed = peer.rights.check(Right::subscribe, options.pattern); !allowed)
      co_return allowed;
  const auto valid = co_await check_history(peer, options, within);
  if (!valid || options.dead_letter.empty()) co_return valid;
  const QueueOptions letters{
      .durability = options.durability, .replicas = options.replicas, .tries_max = 0, .place = options.place};
  const auto made = co_await ensure_queue(peer, options.dead_letter, letters, within);
  if (!made) co_return made.error();
  co_return {};
}

ApiCall<Queue> queue_call(PeerCommon& peer, std::string name, std::optional<QueueOptions> options,
                          Duration within) {
  const Time deadline = deadline_after(peer, within);
  if (const auto valid = check_queue_name(name); !valid) co_return valid.error();
  if (options)
    if (const auto valid = check_queue_options(name, *options); !valid) co_return valid.error();
  if (const auto allowed = peer.rights.check(Right::publish, queue::topic_of(name)); !allowed)
    co_return allowed.error();
  const Duration patience = options || within < unknown_after ? Duration{0} : unknown_after;
  const auto existing = co_await find_queue(peer, name, patience, within);
  // Out of touch, the storage nodes refuse the creation, and that error names the missing ones.
  if (!existing && (!options || existing.error().code == Errc::timeout)) co_return existing.error();
  if (!existing) {
    const auto prepared = co_await prepare_creation(peer, name, *options, within);
    if (!prepared) co_return prepared.error();
  }
  const bool is_free = !existing && existing.error().code == Errc::no_such;
  co_return co_await open_queue(peer, name, options, is_free, deadline);
}

}  // namespace

std::string group_queue_name(std::string_view group, std::string_view pattern, std::string_view where) {
  const queue::OnceKey hash = once_key(std::string{pattern}.append(1, '\0').append(where));
  return "group/" + std::string{group} + '/' + lease_text(hash[1]);
}

ApiCall<Subscription> join_consumer_group(PeerCommon& peer, const std::string& pattern,
                                          const SubscribeOptions& options,
                                          std::function<void(const Item&)> handler) {
  constexpr Duration within = std::chrono::seconds{10};
  if (!options.durable.empty() || options.optimistic || options.show_filtered || options.order ||
      options.also_for_others || options.from_minority || options.when_full != WhenFull::lag)
    co_return Error{
        Errc::not_allowed,
        "a consumer group has its own position and order: it cannot be durable, optimistic or lossy, show "
        "filtered events, or ask for another order"};
  if (const auto allowed = peer.rights.check(Right::subscribe, pattern); !allowed) co_return allowed.error();
  const auto where = canonical_predicate(options.where);
  if (!where) co_return where.error();
  const std::string name = group_queue_name(options.group, pattern, *where);
  if (!check_queue_name(name))
    co_return Error{Errc::bad_name,
                    "'" + options.group +
                        "' is not a group name: it needs 1 to 12 non-empty levels and at most 220 bytes "
                        "of UTF-8 without control characters, '+' and '#'"};
  const auto asked = co_await look_up_topic(peer, pattern, within);
  if (!asked && !peer.engine->core().directory().find(queue::topic_of(name))) co_return asked.error();
  if (const TopicRecord* record = peer.engine->core().directory().find(pattern);
      record && is_compacted(record->contract))
    co_return Error{Errc::not_allowed,
                    pattern + " is compacted: use a durable subscription, not a consumer group"};
  const bool on_disk = !disk_sources(peer.engine->core(), pattern).empty();
  const QueueOptions queue_options{.durability = on_disk ? Durability::disk : Durability::memory,
                                   .tries_max = 0,
                                   .pattern = pattern,
                                   .where = *where,
                                   .from = options.from,
                                   .keyed = true};
  const auto queue = co_await ensure_queue(peer, name, queue_options, within);
  if (!queue) co_return queue.error();
  const bool polled = !handler;
  const auto& handle = QueueAccess::handle(*queue);
  const auto feed =
      std::make_shared<GroupFeed>(peer.engine->calls(), handle, pattern, options, std::move(handler));
  if (polled)
    if (const auto flagged = give_flag(peer, *feed); !flagged) co_return flagged.error();
  if (!handle->submit(std::shared_ptr<Taker>{feed})) co_return handle->closed_error();
  co_return SubscriptionAccess::make(peer, feed);
}

// A binding to a partitioned name becomes a pattern, which also matches partitions that are added later.
ApiCall<Queue> queue_by_name_call(PeerCommon& peer, std::string name, std::optional<QueueOptions> options,
                                  Duration within) {
  if (options && !options->pattern.empty() && check_queue_name(name)) {
    const auto layout = co_await look_up_partitions(peer, options->pattern, within);
    if (!layout && !peer.engine->core().directory().find(queue::topic_of(name))) co_return layout.error();
    if (layout && layout->count > 0 && !name.starts_with("group/")) {
      const auto existing = co_await find_queue(peer, name, Duration{0}, within);
      if (!existing || existing->options.pattern != options->pattern)
        options->pattern += layout->split ? "/+" : "/#";
    }
  }
  co_return co_await queue_call(peer, std::move(name), std::move(options), within);
}

ApiCall<void> remove_queue_call(PeerCommon& peer, std::string name) {
  if (const auto valid = check_queue_name(name); !valid) co_return valid;
  const auto existing = co_await find_queue(peer, name, unknown_after, std::chrono::seconds{5});
  if (!existing) co_return existing.error();
  const PeerCore& core = peer.engine->core();
  const std::string topic = queue::topic_of(name);
  const std::string cursor = binding_cursor(core.directory().find(topic)->tag);
  std::vector<std::string> sources;
  if (!existing->options.pattern.empty()) sources = disk_sources(core, existing->options.pattern, topic);
  const auto removed = co_await remove_topic_call(peer, topic);
  if (!removed) co_return removed;
  // A cursor that stays behind only matters to a topic with hold cursors, whose info lists it.
  for (const std::string& source : sources)
    std::ignore = co_await forget_call(peer, source, cursor, std::chrono::seconds{2});
  co_return {};
}

ApiCall<std::vector<QueueInfo>> list_queues_call(PeerCommon& peer) {
  co_return peer.engine->queues().list(peer.engine->now());
}

}  // namespace boato
