// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/binding.hpp"

#include "node/engine/delivery/subscription_state.hpp"
#include "node/engine/topics/known_partitions.hpp"
#include "node/engine/topics/unfinished_restore.hpp"
#include "overlay/access/access_table.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/wire/target.hpp"

namespace boato {
namespace {

constexpr Duration sources_update_every = std::chrono::seconds{1};
constexpr Duration unbound_poll = std::chrono::milliseconds{2};
constexpr std::size_t binding_events_per_turn = 512;

// A consumer group has a queue of its own for each partition.
std::vector<std::string> added_partitions(const PeerCore& core, std::string_view pattern,
                                          std::string_view topic) {
  std::vector<std::string> names;
  if (has_wildcard(pattern) || queue::name_of(topic).starts_with("group/")) return names;
  const PartitionLayout layout = known_partitions(core, std::string{pattern});
  for (std::uint32_t index = layout.split ? 0 : 1; index < layout.count; ++index)
    if (std::string name = layout.name_of(pattern, index); is_declared_topic(core, name))
      names.push_back(std::move(name));
  return names;
}

}  // namespace

std::string binding_cursor(TopicTag queue) { return "queue-" + std::to_string(queue.raw()); }

// The names under a prefix topic are too many for one origin each.
queue::Origin binding_origin(const Event& event) {
  const wire::EventView view = EventAccess::batch(event)->view(EventAccess::index(event));
  const EventId id = event.id();
  const std::uint64_t name =
      queue::hash_of(bytes(has_wildcard(event.domain()) ? event.domain() : event.topic()));
  const std::uint64_t targeted = (view.flags & wire::event_for_some) != 0 ? 1 : 0;
  return {mix(mix(name ^ ring_place(id.publisher)) + id.incarnation + targeted) | 1, id.seq, id.seq,
          view.time_us};
}

std::optional<Binding::Source> Binding::subscribe(Time now, const std::string& pattern, const Start& from,
                                                  bool durable) {
  std::optional<EventFilter> filter;
  if (!options_.where.empty()) {
    auto predicate = Predicate::parse(options_.where);
    if (!predicate) return std::nullopt;
    filter.emplace(std::move(*predicate));
  }
  Source source;
  source.subscription = std::make_shared<SubscriptionState>(
      pattern,
      SubscribeOptions{
          .where = options_.where, .from = from, .durable = durable ? cursor_ : "", .commit = Commit::manual},
      SubscriptionState::Handler{});
  // It is polled on the loop thread, outside any call into the topics.
  source.subscription->set_owner(
      {.drained = [&topics = topics_, raw = source.subscription.get()] { topics.refill(raw); },
       .resumed = {},
       .cancelled = {},
       .save = {},
       .seek = {},
       .filled = wake_});
  if (!topics_.subscribe(now, source.subscription, std::move(filter))) return std::nullopt;
  return source;
}

std::vector<std::string> disk_sources(const PeerCore& core, std::string_view pattern) {
  const Domains& domains = core.domains();
  const auto on_disk = [](const TopicRecord* carrier) {
    return carrier && carrier->contract.durability == Durability::disk;
  };
  std::vector<std::string> names;
  const TopicRecord* whole = has_wildcard(pattern) ? domains.prefix_of(pattern) : domains.carrier(pattern);
  if (on_disk(whole)) names.emplace_back(pattern);
  if (has_wildcard(pattern))
    core.directory().each([&](const TopicRecord& topic) {
      if (&topic != whole && pattern_reaches(pattern, topic.name) && on_disk(domains.carrier(topic)))
        names.push_back(topic.name);
    });
  return names;
}

std::vector<std::string> disk_sources(const PeerCore& core, std::string_view pattern,
                                      std::string_view queue) {
  std::vector<std::string> names = disk_sources(core, pattern);
  for (std::string& name : added_partitions(core, pattern, queue))
    if (!disk_sources(core, name).empty()) names.push_back(std::move(name));
  return names;
}

// The start position of the options applies only to the topics that are older than the queue.
Start Binding::start_in(const std::string& source, bool bound) const {
  const TopicRecord* queue = core_.directory().find(queue_);
  const TopicRecord* topic =
      has_wildcard(source) ? core_.domains().prefix_of(source) : core_.domains().carrier(source);
  return bound || (queue && topic && topic->created_us > queue->created_us) ? Start::beginning()
                                                                            : options_.from;
}

// The creator chooses where dead messages go. A grant that has only expired still counts, so that a queue
// outlives the guest that created it.
bool Binding::creator_may_read(std::string_view pattern) const {
  const TopicRecord* queue = core_.directory().find(queue_);
  if (!queue || !core_.access().has_authority()) return true;
  const Rights* grant = core_.access().grant_of(queue->creator);
  return grant && grant->covers(Right::subscribe, pattern);
}

// A restored queue gets its old messages before any stored event.
bool Binding::awaits_restore() const {
  const TopicRecord* restore = unfinished_restore(core_.directory());
  const TopicRecord* queue = core_.directory().find(queue_);
  return restore && queue && queue->created_us > restore->created_us;
}

void Binding::update_sources(Time now, const queue::Keeper& keeper) {
  update_at_ = now + sources_update_every;
  reads_disk_ = keeper.leads() && keeper.serving();
  facts_ = {};
  is_complete_ = false;
  const std::vector<std::string> added = added_partitions(core_, options_.pattern, keeper.context().topic);
  const auto barred =
      std::ranges::find_if_not(added, [&](const auto& name) { return creator_may_read(name); });
  if (barred != added.end())
    keeper.context().port.warn("queue.stalled", keeper.context().topic,
                               "the grant of the queue's creator does not cover the partition " + *barred, 0);
  if (!creator_may_read(options_.pattern)) {
    keeper.context().port.warn(
        "queue.stalled", keeper.context().topic,
        "the binding stops, because the grant of the queue's creator does not cover " + options_.pattern, 0);
    return stop(now);
  }
  const bool exact = !has_wildcard(options_.pattern);
  std::vector<std::string> names = reads_disk_ || exact
                                       ? disk_sources(core_, options_.pattern, keeper.context().topic)
                                       : std::vector<std::string>{};
  if (barred != added.end())
    std::erase_if(names, [&](const std::string& name) { return !creator_may_read(name); });
  const bool bound = keeper.serving() && keeper.figures(now).bound;

  const bool needs_live = !exact || std::ranges::count(names, options_.pattern) == 0;
  if (live_ && (live_->broken || !needs_live)) {
    topics_.unsubscribe(now, live_->subscription.get());
    live_.reset();
  }
  // An ordered topic in memory has a history too. Only the state can say whether the queue has read it.
  const bool replays = exact && options_.from.kind() != Start::Kind::now && !awaits_restore();
  if (!live_ && needs_live && (!replays || keeper.serving()))
    live_ = subscribe(now, options_.pattern, replays && !bound ? options_.from : Start::now(), false);
  if (!live_ && needs_live) update_at_ = now + sources_update_every / 100;

  std::erase_if(stored_, [&](const auto& entry) {
    const bool stays = reads_disk_ && !entry.second.broken && std::ranges::count(names, entry.first) > 0;
    if (!stays) topics_.unsubscribe(now, entry.second.subscription.get());
    return !stays;
  });
  for (const std::string& name : names) {
    if (!reads_disk_ || stored_.contains(name) || awaits_restore()) continue;
    if (auto source = subscribe(now, name, start_in(name, bound), true))
      stored_.emplace(name, std::move(*source));
  }
  is_complete_ = (live_ || !needs_live) && (!reads_disk_ || stored_.size() == names.size());
  follow_partitions(now, added);
}

void Binding::follow_partitions(Time now, std::span<const std::string> names) {
  std::erase_if(partitions_, [&](const auto& entry) {
    const bool stays =
        !entry.second.broken && std::ranges::count(names, entry.first) > 0 && creator_may_read(entry.first);
    if (!stays) topics_.unsubscribe(now, entry.second.subscription.get());
    return !stays;
  });
  for (const std::string& name : names) {
    const Contract& contract = core_.directory().find(name)->contract;
    if (partitions_.contains(name) || !disk_sources(core_, name).empty() || !creator_may_read(name)) continue;
    const bool replays = has_followed_ && wire::is_total(contract.order);
    if (auto source = subscribe(now, name, replays ? Start::number(1) : Start::now(), false))
      partitions_.emplace(name, std::move(*source));
    else
      is_complete_ = false;
  }
  has_followed_ = true;
}

const Binding::TopicFacts& Binding::facts_of(const Event& event) {
  if (facts_.name == event.topic()) return facts_;
  const TopicRecord* carrier = core_.directory().find(event.domain());
  const Contract contract = carrier ? carrier->contract : Contract{};
  facts_ = {std::string{event.topic()}, contract.durability == Durability::disk,
            contract.order != Order::none && contract.reliability != Reliability::unreliable};
  return facts_;
}

void Binding::feed(Source& source, const Event& event, queue::Keeper& keeper) {
  const TopicFacts& facts = facts_of(event);
  const bool durable = source.subscription->durable();
  if (facts.on_disk && !durable) {
    if (reads_disk_ && !stored_.contains(facts.name) && !has_wildcard(event.domain())) update_at_ = {};
    return;
  }
  if (!has_wildcard(options_.pattern) || pattern_takes(options_.pattern, event.topic())) {
    const wire::EventView view = EventAccess::batch(event)->view(EventAccess::index(event));
    const EventId id = event.id();
    // Other keepers may not get a targeted event, so their ranges must not cover it.
    const bool targeted = (view.flags & wire::event_for_some) != 0;
    queue::Origin origin = binding_origin(event);
    if (facts.ordered && !targeted) {
      if (source.last_seq.size() >= queue::Origins::origins_max) source.last_seq.clear();
      const std::uint64_t before = std::exchange(source.last_seq[origin.id], id.seq);
      if (before > 0 && before < id.seq) origin.first = before + 1;
    }
    const queue::Buffer content = queue::encode_event(view);
    const Duration ttl{
        view.expiry_us > view.time_us ? static_cast<Duration::rep>(view.expiry_us - view.time_us) : 0};
    keeper.intake().add(
        {.message = {content, id, event.topic(), event.number()}, .ttl = ttl, .origin = origin},
        durable || targeted);
  }
  if (durable) source.in_intake.push_back({event.id(), keeper.intake().added()});
}

// A commit that does not wait cannot fail.
void Binding::commit(Source& source, queue::Keeper& keeper) const {
  if (source.broken || !keeper.serving()) return;
  const queue::State& state = keeper.state();
  for (; !source.in_intake.empty() && source.in_intake.front().count <= keeper.intake().done();
       source.in_intake.pop_front()) {
    const Uncommitted entry{source.in_intake.front().event, 0, state.place().number};
    const Uncommitted* last = source.in_queue.empty() ? nullptr : &source.in_queue.back();
    if (last && last->position == entry.position && last->event.publisher == entry.event.publisher &&
        last->event.incarnation == entry.event.incarnation)
      source.in_queue.pop_back();
    source.in_queue.push_back(entry);
  }
  const std::uint64_t oldest_at_risk =
      options_.durability == Durability::disk ? UINT64_MAX : state.messages().next(0).value_or(UINT64_MAX);
  for (; !source.in_queue.empty() && source.in_queue.front().position < oldest_at_risk;
       source.in_queue.pop_front())
    static_cast<void>(source.subscription->commit(source.in_queue.front().event));
  if (source.in_intake.empty() && source.in_queue.empty())
    static_cast<void>(source.subscription->commit(std::nullopt));
}

void Binding::drain(Source& source, queue::Keeper& keeper) {
  SubscriptionState& subscription = *source.subscription;
  if (subscription.durable()) commit(source, keeper);
  if (source.broken || !keeper.intake().has_room()) return;

  const auto items = subscription.take_items(binding_events_per_turn);
  source.broken = !items;
  if (!items) return;
  if (!items->empty()) keeper.wake();
  for (const Item& item : *items) {
    if (const auto* event = std::get_if<Event>(&item)) feed(source, *event, keeper);
    if (const auto* gap = std::get_if<Gap>(&item);
        gap && gap->reason != Gap::Reason::not_for_you && gap->reason != Gap::Reason::repeated) {
      source.last_seq.clear();
      if (keeper.leads()) missed_ += gap->between ? 1 : gap->last - gap->first + 1;
    }
    const auto* status = std::get_if<Status>(&item);
    if (!status) continue;
    source.ready = source.ready || status->kind == Status::Kind::ready;
    if (status->kind != Status::Kind::topic_refused && status->kind != Status::Kind::fenced) continue;
    source.last_seq.clear();
    source.broken = subscription.reads_past();
    facts_ = {};
  }
}

bool Binding::ready() const {
  if (!reads_disk_ || !std::ranges::all_of(stored_, [](const auto& entry) { return entry.second.ready; }))
    return false;
  if (!has_wildcard(options_.pattern)) return live_ ? live_->ready : !stored_.empty() || awaits_restore();
  bool joined = live_.has_value();
  core_.directory().each([&](const TopicRecord& topic) {
    const TopicRecord* carrier = core_.domains().carrier(topic);
    if (carrier && carrier->understood() && pattern_reaches(options_.pattern, topic.name))
      joined = joined && core_.topic_ready(carrier->tag);
  });
  return joined;
}

bool Binding::has_source_in_memory() const {
  bool found = !has_wildcard(options_.pattern) && disk_sources(core_, options_.pattern).empty();
  if (has_wildcard(options_.pattern))
    core_.directory().each([&](const TopicRecord& topic) {
      const TopicRecord* carrier = core_.domains().carrier(topic);
      found = found || (carrier && carrier->contract.durability != Durability::disk &&
                        pattern_reaches(options_.pattern, topic.name));
    });
  return found;
}

void Binding::report(Time now, queue::Keeper& keeper) {
  using BindingVerdict = queue::BindingWitnesses::Verdict;
  if (live_) keeper.note_subscribed();
  if (now < report_at_ || !keeper.serving()) return;
  const bool bound = keeper.figures(now).bound;
  const BindingVerdict verdict = bound && live_ ? keeper.judge_binding(now) : BindingVerdict::nothing;
  if (verdict == BindingVerdict::interrupted && has_source_in_memory()) ++missed_;
  must_report_ = must_report_ || verdict != BindingVerdict::nothing;
  if (bound ? missed_ == 0 && !must_report_ : !ready()) return;
  if (keeper.context().publish(queue::Bound{missed_})) {
    missed_ = 0;
    must_report_ = false;
  }
  report_at_ = now + sources_update_every;
}

void Binding::run(Time now, queue::Keeper& keeper) {
  if (const std::uint64_t origin = keeper.state().origin();
      keeper.serving() && origin != state_origin_ && std::exchange(state_origin_, origin) != 0) {
    for (auto& [name, source] : stored_) source.broken = true;
    update_at_ = now;
  }
  if (now >= update_at_ || reads_disk_ != (keeper.leads() && keeper.serving())) update_sources(now, keeper);
  if (live_) drain(*live_, keeper);
  for (auto& [name, source] : stored_) drain(source, keeper);
  for (auto& [name, source] : partitions_) drain(source, keeper);
  report(now, keeper);
  const auto is_broken = [](const auto& entry) { return entry.second.broken; };
  if (!is_complete_ || (live_ && live_->broken) || std::ranges::any_of(stored_, is_broken) ||
      std::ranges::any_of(partitions_, is_broken))
    keeper.look_at(update_at_);
  if (update_at_ <= now) keeper.look_at(now);
  if (report_at_ > now) keeper.look_at(report_at_);
  // Nothing announces that the topics of a pattern are ready.
  unbound_since_ = keeper.serving() && !keeper.figures(now).bound ? std::min(unbound_since_, now) : never;
  if (unbound_since_ != never) keeper.look_at(now + std::max(unbound_poll, (now - unbound_since_) / 4));
}

void Binding::review_sources() {
  update_at_ = {};
  wake_();
}

void Binding::stop(Time now) {
  if (live_) topics_.unsubscribe(now, live_->subscription.get());
  for (const auto& [name, source] : stored_) topics_.unsubscribe(now, source.subscription.get());
  for (const auto& [name, source] : partitions_) topics_.unsubscribe(now, source.subscription.get());
  live_.reset();
  stored_.clear();
  partitions_.clear();
}

}  // namespace boato
