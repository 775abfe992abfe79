// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/queue_opening.hpp"

#include "node/host/api/administration.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/queue_events.hpp"
#include "node/host/queues/binding.hpp"
#include "node/host/queues/descriptions.hpp"
#include "node/host/queues/group_feed.hpp"
#include "node/util/units.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/contract.hpp"

#include <thread>

namespace boato {
namespace {

using OpeningClock = std::chrono::steady_clock;

constexpr Duration unknown_after = std::chrono::seconds{1};
constexpr Duration lease_least = std::chrono::milliseconds{10};

Error closed_for_queues() { return {Errc::closed, "the peer is closed"}; }

Duration time_until(OpeningClock::time_point deadline) {
  return std::max(Duration{0}, std::chrono::duration_cast<Duration>(deadline - OpeningClock::now()));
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
  if (options.replicas == 0 || options.replicas > wire::contract_replicas_max)
    return Error{Errc::bad_config, "a queue has 1 to 9 replicas"};
  if (!wire::is_contract(contract_of(options)))
    return Error{Errc::too_large, "the binding and the dead-letter queue's name exceed 2,000 bytes together"};
  return {};
}

Result<std::shared_ptr<TopicHandle>> ask_opener(const PeerImpl& peer,
                                                const std::shared_ptr<TopicRequest>& request) {
  const bool posted = peer.common->inbox.post(
      [common = peer.common, request] { common->host->topics().open(common->host->now(), request, common); });
  return posted ? request->answer.take() : closed_for_queues();
}

// Asks the neighbours about a name that this peer does not know.
Result<void> look_up(const PeerImpl& peer, std::string topic, Duration within) {
  auto request = std::make_shared<TopicRequest>();
  request->name = std::move(topic);
  request->within = within;
  request->find_only = true;
  const auto found = ask_opener(peer, request);
  if (!found && found.error().code == Errc::closed) return found.error();
  return {};
}

// Errors: no_such (it stayed unknown for `patience`), closed.
Result<QueueInfo> find_queue(const PeerImpl& peer, std::string_view name, Duration patience,
                             Duration within) {
  const std::string topic = queue::topic_of(name);
  for (const auto give_up = OpeningClock::now() + std::min(patience, bounded(within));;) {
    if (const auto asked = look_up(peer, topic, within); !asked) return asked.error();
    auto info =
        peer.common->inbox.call([&] { return describe_queue(peer.host->core().directory().find(topic)); });
    if (!info) return closed_for_queues();
    if (*info) return std::move(**info);
    if (OpeningClock::now() >= give_up)
      return Error{Errc::no_such,
                   "there is no queue " + std::string{name} + ": 'boato queue create' makes one"};
    std::this_thread::sleep_for(std::min(time_until(give_up), unknown_after / 20));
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
  compare(&QueueOptions::depth_max, "depth limit " + std::to_string(has.depth_max));
  compare(&QueueOptions::pattern, "binding " + or_none(has.pattern));
  compare(&QueueOptions::where, "predicate " + or_none(has.where));
  compare(&QueueOptions::keyed, has.keyed ? "order by key" : "no order by key");
  return {Errc::conflict, "the queue " + existing.name + " exists with " +
                              (differences.empty() ? "another start position" : differences)};
}

// Only disk topics and ordered ones have a history.
Result<void> check_history(const PeerImpl& peer, const QueueOptions& options, Duration within) {
  if (options.from.kind() == Start::Kind::now || has_wildcard(options.pattern)) return {};
  if (auto asked = look_up(peer, options.pattern, within); !asked) return asked;
  const auto has_history = peer.common->inbox.call([&] {
    const TopicRecord* carrier = peer.host->core().domains().carrier(options.pattern);
    return carrier &&
           (carrier->contract.durability == Durability::disk ||
            (wire::is_total(carrier->contract.order) && options.from.kind() == Start::Kind::beginning));
  });
  if (has_history.value_or(true)) return {};
  return Error{Errc::not_allowed,
               options.pattern + " has no history to start in: create it with durability disk"};
}

// Afterwards the peer knows whether the queue has room, and its binding misses no further event.
Result<void> await_keeper(QueueHandle& queue, OpeningClock::time_point deadline) {
  const auto answer = std::make_shared<Answer<Result<QueueInfo>>>();
  const auto done = [answer](Result<QueueInfo> info, std::uint64_t) { answer->give(std::move(info)); };
  if (!queue.submit(InfoRequest{done, false})) return queue.closed_error();
  const auto info = answer->take_until(deadline);
  if (!info) return queue.timeout_error("no replica of the queue " + *queue.name() + " was ready in time");
  if (!*info) return info->error();
  return {};
}

Result<Queue> open_queue(const PeerImpl& peer, std::string_view name,
                         const std::optional<QueueOptions>& declared, OpeningClock::time_point deadline) {
  auto request = std::make_shared<TopicRequest>();
  request->name = queue::topic_of(name);
  if (declared) request->contract = contract_of(*declared);
  request->within = time_until(deadline);
  auto topic = ask_opener(peer, request);
  if (!topic && topic.error().code == Errc::conflict && declared)
    if (const auto existing = find_queue(peer, name, {}, time_until(deadline)))
      return queue_conflict(*existing, *declared);
  if (!topic) return topic.error();
  if (request->declared)
    if (const auto stored = await_catalog(peer); !stored) return stored.error();
  const auto handle = peer.common->inbox.call([&] { return peer.host->queues().open(std::move(*topic)); });
  if (!handle) return closed_for_queues();
  if (!*handle) return Error{Errc::no_such, "the queue " + std::string{name} + " was removed"};
  if (const auto served = await_keeper(**handle, deadline); !served) return served.error();
  return QueueAccess::make(*handle);
}

// Opens the queue as it is, or creates it.
Result<Queue> ensure_queue(Peer& peer, const std::string& name, const QueueOptions& options,
                           Duration within) {
  const bool exists = find_queue(PeerAccess::impl(peer), name, {}, within).has_value();
  if (auto created = peer.queue(name, exists ? std::nullopt : std::optional{options}, within);
      created || created.error().code != Errc::conflict)
    return created;
  return peer.queue(name, std::nullopt, within);
}

}  // namespace

Result<Queue> Peer::queue(std::string_view name, std::optional<QueueOptions> options, Duration within) {
  const auto deadline = OpeningClock::now() + bounded(within);
  if (const auto valid = check_queue_name(name); !valid) return valid.error();
  if (options)
    if (const auto valid = check_queue_options(name, *options); !valid) return valid.error();
  const OwnRights& rights = impl_->common->rights;
  if (const auto allowed = rights.check(Right::publish, queue::topic_of(name)); !allowed)
    return allowed.error();
  const auto existing = find_queue(*impl_, name, options ? Duration{0} : unknown_after, within);
  if (!existing && (!options || existing.error().code == Errc::closed)) return existing.error();
  if (!existing) {
    if (const auto allowed = rights.check(Right::administer, queue::topic_of(name)); !allowed)
      return allowed.error();
    if (const auto valid = check_history(*impl_, *options, within); !valid) return valid.error();
    if (!options->dead_letter.empty()) {
      const QueueOptions letters{
          .durability = options->durability, .replicas = options->replicas, .tries_max = 0};
      if (const auto made = ensure_queue(*this, options->dead_letter, letters, within); !made)
        return made.error();
    }
  }
  return open_queue(*impl_, name, options, deadline);
}

Result<void> Peer::remove_queue(std::string_view name) {
  if (auto valid = check_queue_name(name); !valid) return valid;
  const auto existing = find_queue(*impl_, name, unknown_after, std::chrono::seconds{5});
  if (!existing) return existing.error();
  const std::string topic = queue::topic_of(name);
  const std::string& pattern = existing->options.pattern;
  std::string cursor;
  std::vector<std::string> sources;
  impl_->common->inbox.call([&] {
    const PeerCore& core = impl_->host->core();
    const TopicRecord* record = core.directory().find(topic);
    if (!record || pattern.empty()) return;
    cursor = binding_cursor(record->tag);
    sources = disk_sources(core, pattern);
  });
  if (auto removed = remove_topic(topic); !removed) return removed;
  // A cursor that stays behind only matters to a topic with hold cursors, whose info lists it.
  for (const std::string& source : sources)
    static_cast<void>(forget(source, cursor, std::chrono::seconds{2}));
  return {};
}

std::vector<QueueInfo> Peer::queues() const {
  return impl_->common->inbox.call([&] { return impl_->host->queues().list(impl_->host->now()); })
      .value_or(std::vector<QueueInfo>{});
}

std::string group_queue_name(std::string_view group, std::string_view pattern, std::string_view where) {
  const queue::OnceKey hash = once_key(std::string{pattern}.append(1, '\0').append(where));
  return "group/" + std::string{group} + '/' + lease_text(hash[1]);
}

Result<Subscription> join_consumer_group(Peer& peer, std::string_view pattern,
                                         const SubscribeOptions& options,
                                         std::function<void(const Item&)> handler) {
  constexpr Duration within = std::chrono::seconds{10};
  if (!options.durable.empty() || options.optimistic || options.show_filtered || options.order ||
      options.also_for_others || options.from_minority || options.when_full != WhenFull::lag)
    return Error{
        Errc::not_allowed,
        "a consumer group has its own position and order: it cannot be durable, optimistic or lossy, show "
        "filtered events, or ask for another order"};
  const auto where = canonical_predicate(options.where);
  if (!where) return where.error();
  const std::string name = group_queue_name(options.group, pattern, *where);
  if (!check_queue_name(name))
    return Error{Errc::bad_name,
                 "'" + options.group +
                     "' is not a group name: it needs 1 to 12 non-empty levels and at most 220 bytes "
                     "of UTF-8 without control characters, '+' and '#'"};
  const PeerImpl& impl = PeerAccess::impl(peer);
  if (const auto asked = look_up(impl, std::string{pattern}, within); !asked) return asked.error();
  const auto on_disk =
      impl.common->inbox.call([&] { return !disk_sources(impl.host->core(), pattern).empty(); });
  const QueueOptions queue_options{
      .durability = on_disk.value_or(false) ? Durability::disk : Durability::memory,
      .tries_max = 0,
      .pattern = std::string{pattern},
      .where = *where,
      .from = options.from,
      .keyed = true};
  const auto queue = ensure_queue(peer, name, queue_options, within);
  if (!queue) return queue.error();
  const bool polled = !handler;
  const auto& handle = QueueAccess::handle(*queue);
  const auto feed = std::make_shared<GroupFeed>(handle, std::string{pattern}, options, std::move(handler));
  if (polled && feed->poll_fd() < 0)
    return Error{Errc::too_large,
                 "the process has run out of file descriptors for subscriptions (ulimit -n)"};
  if (!handle->submit(std::shared_ptr<Taker>{feed})) return handle->closed_error();
  return SubscriptionAccess::make(feed);
}

}  // namespace boato
