// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/event_tracer.hpp"

#include "node/engine/publish/receivers.hpp"
#include "node/host/inspect/bound_queue.hpp"
#include "node/host/inspect/survey.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/multicast/selective/addressee.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <tuple>

namespace boato {
namespace {

constexpr std::size_t traced_subscriptions_max = 256, traced_filters_max = 256;
constexpr std::size_t absent_subscribers_max = 4096, traced_cursors_max = 1024;
// A command that was killed never returns with its identity.
constexpr Duration guest_listed_for = std::chrono::minutes{10};

EventId traced_event(const report::TraceQuestion& question) {
  return {question.publisher, question.incarnation, question.seq};
}

bool is_addressed(std::string_view pattern, const report::TraceQuestion& question) {
  return pattern == question.carrier || pattern_reaches(pattern, question.topic);
}

// Empty if the text is not a predicate.
std::optional<std::string> rejection_by(std::string_view filter, SharedBatch& batch, std::uint32_t index) {
  auto predicate = Predicate::parse(filter);
  if (!predicate) return std::nullopt;
  return EventFilter{std::move(*predicate)}.rejection(batch, index);
}

// Empty if the target is a predicate on members, and this peer has no roster.
std::optional<std::vector<PeerId>> addressees_of(const wire::Target& target, const std::string& carrier,
                                                 const PeerCore& core) {
  std::vector<PeerId> ids;
  ids.reserve(target.count());
  for (std::size_t i = 0; i < target.count(); ++i) ids.push_back(target.key(i));
  if (target.where.empty()) return ids;
  const TopicRecord* record = core.directory().find(carrier);
  const Roster* roster = record ? core.roster(record->tag) : nullptr;
  if (!roster) return std::nullopt;
  for (const RingMember& member : roster->all())
    if (takes_member(target.where, member.record->attributes())) ids.push_back(member.record->id);
  return ids;
}

// Subscriptions that began within the same second count as equal.
auto state_key(const report::TracedSubscription& s) {
  return std::tuple{
      std::tie(s.pattern, s.filter, s.durable, s.starts_now, s.place, s.gap, s.obstacle, s.rejection),
      s.place >= EventPlace::delivered ? 0 : s.called_us / 1'000'000};
}

}  // namespace

report::Trace EventTracer::answer(Time now, const report::TraceQuestion& question, bool may_read) {
  report::Trace trace;
  for (OwnRights::RefusedRead& read : common_.rights.refused_reads())
    if (is_addressed(read.pattern, question))
      trace.refused.push_back({std::move(read.pattern), std::move(read.cause)});
  Held held;
  if (const TopicRecord* record = core_.directory().find(question.carrier)) {
    const StreamKey stream{question.publisher, Incarnation{question.incarnation}};
    const Seq seq{question.seq};
    const Topology view = to_topology(core_.own_view({record->tag, stream, seq}), {});
    trace.way = view.way;
    trace.fate = view.fate;
    trace.from = view.from.value_or(PeerId{});
    trace.hops = view.hops;
    if (view.waits) trace.awaited = to_words(*view.waits);
    if (const EventRef cached = core_.held(record->tag, stream, {seq, seq})) {
      held.batch = common_.home->lend(cached, std::make_shared<const std::string>(record->name), 0);
      held.index = static_cast<std::uint32_t>(question.seq - held.batch->first);
      trace.held = describe(held, question, may_read);
    }
    add_subscribers(now, question, record->tag, trace);
    add_cursors(question, record->tag, trace);
  }
  add_subscriptions(question, held, may_read, trace);
  if (held.batch) BatchHome::drop(held.batch);
  return trace;
}

report::HeldEvent EventTracer::describe(const Held& held, const report::TraceQuestion& question,
                                        bool may_read) {
  const wire::EventView event = held.batch->view(held.index);
  report::HeldEvent described{event.time_us, {}, !wire::target_of(event).empty(), !core_.is_for_us(event)};
  if (wire::Target target;
      question.addressees && described.has_target && wire::parse_target(wire::target_of(event), target))
    described.addressees = addressees_of(target, question.carrier, core_);
  if (!may_read) return described;
  described.topic = held.batch->topic_of(held.index);
  for (const std::string& text : question.filters) {
    auto rejection = rejection_by(text, *held.batch, held.index);
    if (!rejection || described.rejections.size() == traced_filters_max) break;
    described.rejections.push_back(std::move(*rejection));
  }
  return described;
}

// Filters read payloads through the batch that was lent last, so the batch is lent again.
report::HeldEvent EventTracer::describe(const Event& event, const report::TraceQuestion& question) {
  const SharedBatch& batch = *EventAccess::batch(event);
  const Held held{common_.home->lend(batch.bytes, batch.topic, 0), EventAccess::index(event)};
  report::HeldEvent described = describe(held, question, true);
  BatchHome::drop(held.batch);
  return described;
}

void EventTracer::add_subscriptions(const report::TraceQuestion& question, const Held& held, bool may_read,
                                    report::Trace& trace) const {
  const TopicRecord* record = core_.directory().find(question.carrier);
  const CarriedEvent event = CarriedEvent::of(question.carrier, traced_event(question));
  const bool shows_filters = may_read && core_.announces_filters();
  for (const auto& feed : subscriptions_.feeds()) {
    const SubscriptionState& state = feed->subscription();
    const bool is_in_asked_domain =
        question.topic == question.carrier && record && feed->topic == record->tag;
    if (feed->fenced || !(is_in_asked_domain || is_addressed(state.pattern(), question))) continue;
    const Predicate* predicate = feed->predicate();
    EventFinding finding = state.locate(event);
    report::TracedSubscription traced{
        .pattern = state.pattern(),
        .filter = predicate && shows_filters ? predicate->text() : "",
        .durable = state.options().durable,
        .has_filter = predicate != nullptr,
        .starts_now = !state.reads_past(),
        .place = finding.place,
        .gap = std::move(finding.gap),
        .obstacle = obstacle_of(*feed, record ? record->tag : TopicTag{}),
        .ahead = finding.ahead,
        .called_us = feed->called_us,
        .skips_replaced = state.options().from.kind() == Start::Kind::last,
        .queue = state.durable() ? bound_queue_of(core_.directory(), state.options().durable) : ""};
    if (predicate && held.batch) {
      traced.rejection = rejection_by(predicate->text(), *held.batch, held.index);
      if (!shows_filters && !traced.rejection.value_or("").empty()) traced.rejection = "its filter";
    }
    const auto same = std::ranges::find(trace.subscriptions, state_key(traced), state_key);
    if (same != trace.subscriptions.end())
      ++same->count;
    else if (trace.subscriptions.size() < traced_subscriptions_max)
      trace.subscriptions.push_back(std::move(traced));
    else
      ++trace.unlisted;
  }
}

report::Obstacle EventTracer::obstacle_of(const Feed& feed, TopicTag topic) const {
  using report::Obstacle;
  if (feed.lags()) return feed.subscription().is_paused() ? Obstacle::paused : Obstacle::lagging;
  if (feed.reads_history()) return Obstacle::reading_history;
  if (!core_.topic_ready(topic)) return Obstacle::joining;
  if (feed.start)
    if (const auto gate = feed.start->gates.find(topic);
        gate != feed.start->gates.end() && gate->second.holds_items())
      return Obstacle::checking_start;
  return feed.subscription().is_paused() ? Obstacle::paused : Obstacle::none;
}

void EventTracer::add_subscribers(Time now, const report::TraceQuestion& question, TopicTag topic,
                                  report::Trace& trace) const {
  const Roster* roster = core_.roster(topic);
  if (!roster) return;
  const std::string_view one_of = question.topic == question.carrier ? std::string_view{} : question.topic;
  const auto add = [&](const MemberRecord& member, Duration absent) {
    if (may_receive(member, one_of))
      trace.subscribers.push_back({member.id, core_.nodes().find(member.id) ? "" : names_.find(member.id),
                                   (member.flags & wire::flag_leaf) != 0,
                                   static_cast<std::uint64_t>(absent.count())});
  };
  for (const Gone& gone : roster->gone()) {
    const std::uint32_t flags = gone.last->flags;
    const bool is_command = (flags & (wire::flag_guest | wire::flag_leaf)) == wire::flag_guest;
    // All members have the same list, so only those that are asked for the roster repeat the long ones.
    const bool has_room = trace.subscribers.size() < (question.members ? absent_subscribers_max : 16);
    if (has_room && (flags & wire::flag_leaving) == 0 && !(is_command && now - gone.since > guest_listed_for))
      add(*gone.last, std::max(now - gone.since, Duration{1}));
  }
  if (question.members)
    for (const RingMember& member : roster->all()) add(*member.record, {});
}

void EventTracer::add_cursors(const report::TraceQuestion& question, TopicTag topic,
                              report::Trace& trace) const {
  const CursorKeeper* keeper = core_.cursors(topic);
  const std::optional<TopicView> view = keeper ? core_.topic(topic) : std::nullopt;
  if (!view) return;
  keeper->each_position([&](const std::string& name, std::span<const StreamSpan> positions) {
    const auto cursor = std::ranges::find(view->cursors, name, &CursorView::name);
    if (cursor == view->cursors.end() || trace.cursors.size() == traced_cursors_max) return;
    report::TracedCursor traced{name, cursor->owner, std::nullopt, cursor->behind};
    if (!view->order)
      traced.has_passed = std::ranges::any_of(positions, [&](const StreamSpan& span) {
        return span.publisher == question.publisher && span.incarnation.raw() == question.incarnation &&
               span.upto.raw() >= question.seq;
      });
    if (view->order && !positions.empty()) traced.number = positions.front().upto.raw();
    if (cursor->behind == 0) traced.has_passed = true;
    trace.cursors.push_back(std::move(traced));
  });
}

}  // namespace boato
