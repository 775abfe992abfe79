// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/verdict.hpp"

#include "node/host/inspect/survey.hpp"
#include "node/util/reader_names.hpp"
#include "node/util/rounded_text.hpp"
#include "overlay/parse/topic_pattern.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

using VerdictKind = SubscriberVerdict::Kind;
using report::Obstacle;
using report::TracedSubscription;

// The two times come from different clocks, so they only choose between causes that the records leave open.
constexpr std::uint64_t start_margin_us = 5'000'000;

std::string loss_words(const std::string& reason) {
  if (reason == "overflow") return "its queue overflowed, because the program was too slow";
  if (reason == "expired") return "the event expired before it was delivered";
  if (reason == "refused") return "the peer refused the event as unreadable, malformed or too large";
  if (reason == "lost") return "no reachable peer had the event any more";
  return "it has received a gap with the cause " + reason;
}

std::optional<Judgement> judge_by_place(const TracedSubscription& s) {
  const std::string behind = s.ahead == 0 ? "" : ", at position " + std::to_string(s.ahead + 1);
  switch (s.place) {
    case EventPlace::delivered: return Judgement{VerdictKind::consumed, {}};
    case EventPlace::in_handler:
      return Judgement{VerdictKind::waiting, "the program's handler has not returned from it"};
    case EventPlace::unread:
      return Judgement{VerdictKind::waiting, "the program has not read it from the node's socket"};
    case EventPlace::queued:
      return Judgement{
          VerdictKind::waiting,
          (s.obstacle == Obstacle::paused ? "in the queue of a paused program" : "in the program's queue") +
              behind};
    default: return std::nullopt;
  }
}

// Empty text: the filter matches. Nothing: no peer could test it.
std::optional<std::string> rejection_of(const TracedSubscription& s, const TracedEvent& event) {
  if (!s.has_filter) return std::string{};
  if (s.rejection) return s.rejection;
  const auto tested = event.rejections.find(s.filter);
  return tested == event.rejections.end() ? std::nullopt : std::optional{tested->second};
}

std::optional<Judgement> judge_by_content(const TracedSubscription& s, const PeerId& id,
                                          const report::Trace& peer, const TracedEvent& event) {
  const std::string topic = event.held ? event.held->topic : "";
  if (!topic.empty() && s.pattern != event.carrier && !pattern_takes(s.pattern, topic))
    return Judgement{VerdictKind::filtered, "the event belongs to the topic " + topic};
  if (const auto rejection = rejection_of(s, event); rejection && !rejection->empty())
    return Judgement{VerdictKind::filtered, "the event fails " + *rejection};
  const bool is_not_named =
      event.held && event.held->addressees && std::ranges::count(*event.held->addressees, id) == 0;
  if (peer.held ? peer.held->is_for_others : is_not_named)
    return Judgement{VerdictKind::filtered, "the event's target names other peers"};
  return std::nullopt;
}

bool has_untested_target(const report::Trace& peer, const TracedEvent& event) {
  return event.held && event.held->has_target && !event.held->addressees && !peer.held;
}

bool may_skip_replaced(const TracedSubscription& s, const TracedEvent& event) {
  return s.skips_replaced || (event.is_compacted && !s.starts_now);
}

// The event may be one that the subscription has skipped for its content, and nobody can test that.
bool may_be_excluded(const TracedSubscription& s, const report::Trace& peer, const TracedEvent& event) {
  const bool may_be_of_other_topic =
      event.is_shared && s.pattern != event.carrier && (!event.held || event.held->topic.empty());
  return !rejection_of(s, event) || may_be_of_other_topic || (has_untested_target(peer, event));
}

Judgement judge_absence(const TracedEvent& event) {
  if (event.is_reliable) return {VerdictKind::held_back, "not received yet"};
  return {VerdictKind::lost, "not received, and an unreliable topic repairs nothing"};
}

Judgement judge_between(const TracedSubscription& s, const report::Trace& peer, const TracedEvent& event) {
  if (peer.fate == Topology::Fate::away && s.starts_now) return judge_absence(event);
  if (may_be_excluded(s, peer, event) || (!event.held && !s.has_filter && !event.is_shared && s.gap.empty() &&
                                          peer.fate == Topology::Fate::passed))
    return {VerdictKind::unknown,
            "consumed unless a filter or a target excluded it; no peer can test that any more"};
  if (may_skip_replaced(s, event))
    return {VerdictKind::unknown, "consumed unless a later event of its key had replaced it"};
  return {VerdictKind::consumed, {}};
}

// The subscription has delivered the events on both sides, and the event's content explains nothing.
Judgement judge_skipped(const TracedSubscription& s, const report::Trace& peer, const TracedEvent& event) {
  if (peer.fate == Topology::Fate::away && s.starts_now) return judge_absence(event);
  if (peer.fate == Topology::Fate::waits) return {VerdictKind::held_back, "waiting for " + peer.awaited};
  if (s.obstacle == Obstacle::lagging) return {VerdictKind::waiting, "the subscription lags"};
  const bool is_tested = !may_be_excluded(s, peer, event);
  if (may_skip_replaced(s, event))
    return {VerdictKind::filtered,
            is_tested ? "a later event of its key has replaced it"
                      : "a filter has excluded it, or a later event of its key has replaced it"};
  if (!s.gap.empty()) return {is_tested ? VerdictKind::lost : VerdictKind::unknown, loss_words(s.gap)};
  if (is_tested && event.held)
    return {VerdictKind::unknown, "not delivered, and the peer no longer knows why"};
  return {VerdictKind::filtered, "its filter or the event's target has excluded it; no peer can say which"};
}

std::optional<Judgement> judge_by_obstacle(const TracedSubscription& s, const report::Trace& peer,
                                           const TracedEvent& event) {
  const bool has_arrived = peer.fate != Topology::Fate::away && peer.fate != Topology::Fate::waits;
  if (s.obstacle == Obstacle::reading_history)
    return Judgement{VerdictKind::waiting, "the program still reads the history, and has not reached it"};
  if (s.obstacle == Obstacle::lagging && has_arrived)
    return Judgement{VerdictKind::waiting, "the program's queue is full, so the subscription lags"};
  if (s.obstacle == Obstacle::paused && has_arrived && s.place == EventPlace::later)
    return Judgement{VerdictKind::waiting, "the program has paused the subscription"};
  if (peer.fate == Topology::Fate::waits)
    return Judgement{VerdictKind::held_back, "waiting for " + peer.awaited};
  if (s.obstacle == Obstacle::joining || peer.fate == Topology::Fate::none)
    return Judgement{VerdictKind::held_back, "the peer has not finished joining the topic"};
  if (peer.fate == Topology::Fate::away) return judge_absence(event);
  if (s.obstacle == Obstacle::checking_start)
    return Judgement{VerdictKind::held_back,
                     "waiting for evidence of whether it is older than the subscription"};
  return std::nullopt;
}

// The subscription has not delivered the event, and has nothing that covers it.
Judgement judge_outside(const TracedSubscription& s, const report::Trace& peer, const TracedEvent& event) {
  const bool may_precede = s.place != EventPlace::later;
  const std::uint64_t published_us = event.held ? event.held->time_us : 0;
  if (may_precede && s.starts_now && event.held && published_us < s.called_us)
    return {VerdictKind::before_start,
            "it subscribed " + span_text(Duration{static_cast<Duration::rep>(s.called_us - published_us)}) +
                " after the event was published"};
  if (s.place != EventPlace::earlier)
    if (const auto delayed = judge_by_obstacle(s, peer, event)) return *delayed;
  if (!s.gap.empty() && (event.held || !may_precede)) return {VerdictKind::lost, loss_words(s.gap)};
  const bool is_newer = s.starts_now && event.held && published_us > s.called_us + start_margin_us;
  if (!rejection_of(s, event) && (!may_precede || is_newer))
    return {VerdictKind::filtered, "the event fails " + (s.filter.empty() ? "its filter" : s.filter)};
  if (has_untested_target(peer, event))
    return {VerdictKind::filtered, "the event's target names other peers"};
  if (!may_precede || is_newer)
    return {VerdictKind::unknown, "not delivered, and the peer no longer knows why"};
  if (may_be_excluded(s, peer, event) || !s.gap.empty())
    return {VerdictKind::unknown, std::string{"not delivered: before its start, or "} +
                                      (s.gap.empty() ? "filtered" : "within a gap") +
                                      "; no peer has it cached"};
  if (!s.durable.empty())
    return {VerdictKind::unknown,
            "not delivered in this run; an earlier run has consumed it, or began after it"};
  if (s.starts_now) return {VerdictKind::before_start, "the subscription begins after the event"};
  return {VerdictKind::before_start,
          s.skips_replaced ? "a later event of its key had replaced it"
                           : "its history begins later, or the retention had removed the event"};
}

}  // namespace

std::string_view to_string(SubscriberVerdict::Kind kind) {
  constexpr std::array<std::string_view, 8> names{"consumed",     "waiting",  "held_back", "filtered",
                                                  "before_start", "no_right", "lost",      "unknown"};
  return names.at(static_cast<std::size_t>(kind));
}

Judgement judge_subscription(const TracedSubscription& subscription, const PeerId& id,
                             const report::Trace& peer, const TracedEvent& event) {
  if (const auto plain = judge_by_place(subscription)) return *plain;
  if (const auto excluded = judge_by_content(subscription, id, peer, event)) return *excluded;
  if (subscription.place == EventPlace::in_gap) return {VerdictKind::lost, loss_words(subscription.gap)};
  if (subscription.place == EventPlace::between) return judge_between(subscription, peer, event);
  if (subscription.place == EventPlace::skipped) return judge_skipped(subscription, peer, event);
  if (subscription.place <= EventPlace::later) return judge_outside(subscription, peer, event);
  return {VerdictKind::unknown, "the subscription's records no longer reach back to the event"};
}

Judgement judge_cursor(const report::TracedCursor& cursor, const TracedEvent& event) {
  if (!cursor.has_passed && event.number == 0)
    return {VerdictKind::unknown,
            "not running; its cursor is " + std::to_string(cursor.behind) + " events behind the newest"};
  if (cursor.has_passed.value_or(cursor.number >= event.number))
    return {VerdictKind::unknown,
            "not running; its cursor is past the event, which it has consumed or skipped"};
  return {VerdictKind::waiting, "not running; the replicas keep the event for it within the retention"};
}

Judgement judge_view(const Topology& view) {
  if (view.waits) return {VerdictKind::held_back, "waiting for " + to_words(*view.waits)};
  if (view.fate == Topology::Fate::away) return {VerdictKind::held_back, "not received yet"};
  if (view.fate == Topology::Fate::others)
    return {VerdictKind::filtered, "the event fails the peer's filters, or its target names other peers"};
  return {
      VerdictKind::unknown,
      std::string{view.fate == Topology::Fate::delivered ? "the peer has it" : "the peer does not lack it"} +
          ", but gave no report on its subscriptions"};
}

std::string subscription_words(const TracedSubscription& subscription) {
  std::string words = subscription.pattern;
  if (subscription.has_filter)
    words += subscription.filter.empty() ? " with a filter" : " where " + subscription.filter;
  if (subscription.durable.empty()) return words;
  return words + (subscription.queue.empty() ? ", durable " : ", for the ") +
         cursor_label(subscription.durable, subscription.queue);
}

}  // namespace boato
