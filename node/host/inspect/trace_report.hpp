// SPDX-License-Identifier: Apache-2.0
// The part of a peer's report that follows one event. node_report.hpp describes the encoding.
#pragma once

#include <boato/inspection.hpp>

#include "node/engine/delivery/handed_events.hpp"
#include "overlay/wire/fields.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato::report {

using wire::Fields;

struct TraceQuestion {
  std::string topic, carrier;
  PeerId publisher;
  std::uint64_t incarnation = 0, seq = 0;
  bool members = false;                // The answer lists all subscribers in the peer's roster.
  std::vector<std::string> filters{};  // A peer that holds the event tests it against these.
  bool hides_content = false;          // A parent asks on behalf of a peer that may not read the topic.
  bool addressees = false;             // A peer that holds the event lists the members that its target names.
  static constexpr auto fields =
      Fields<&TraceQuestion::topic, &TraceQuestion::carrier, &TraceQuestion::publisher,
             &TraceQuestion::incarnation, &TraceQuestion::seq, &TraceQuestion::members,
             &TraceQuestion::filters, &TraceQuestion::hides_content, &TraceQuestion::addressees>{};
};

// Why a subscription delivers nothing at present.
enum class Obstacle : std::uint8_t {
  none,
  paused,
  lagging,
  reading_history,
  joining,         // It has not had its status `ready`.
  checking_start,  // It waits for evidence of whether events are older than itself.
};

// One subscription, or several that are in the same state.
struct TracedSubscription {
  std::string pattern, filter, durable;  // The filter is canonical. It is empty if the peer keeps it private.
  bool has_filter = false, starts_now = true;
  EventPlace place{};
  std::string gap{};  // as in EventFinding
  Obstacle obstacle{};
  std::optional<std::string> rejection{};  // as EventFilter::rejection, if the peer holds the event
  std::uint64_t ahead = 0, called_us = 0, count = 1;
  bool skips_replaced = false;  // It has begun with the newest event of each key.
  std::string queue{};          // The queue that it feeds, as in CursorInfo.
  static constexpr auto fields =
      Fields<&TracedSubscription::pattern, &TracedSubscription::filter, &TracedSubscription::durable,
             &TracedSubscription::has_filter, &TracedSubscription::starts_now, &TracedSubscription::place,
             &TracedSubscription::gap, &TracedSubscription::obstacle, &TracedSubscription::rejection,
             &TracedSubscription::ahead, &TracedSubscription::called_us, &TracedSubscription::count,
             &TracedSubscription::skips_replaced, &TracedSubscription::queue>{};
};

struct RefusedRead {
  std::string pattern, cause;
  static constexpr auto fields = Fields<&RefusedRead::pattern, &RefusedRead::cause>{};
};

// A subscriber in the reporter's roster, or one that has dropped out of it without leaving.
struct KnownSubscriber {
  PeerId id;
  std::string name;
  bool is_leaf = false;
  std::uint64_t absent_us = 0;  // 0: it is still in the roster.
  static constexpr auto fields = Fields<&KnownSubscriber::id, &KnownSubscriber::name,
                                        &KnownSubscriber::is_leaf, &KnownSubscriber::absent_us>{};
};

// A durable subscription, as a replica stores it.
struct TracedCursor {
  std::string name;
  PeerId owner;
  std::optional<bool> has_passed{};  // Empty: the position is `number`, and the event's number is not known.
  std::uint64_t behind = 0, number = 0;
  static constexpr auto fields = Fields<&TracedCursor::name, &TracedCursor::owner, &TracedCursor::has_passed,
                                        &TracedCursor::behind, &TracedCursor::number>{};
};

// What a peer can say about an event in its cache.
struct HeldEvent {
  std::uint64_t time_us = 0;
  std::string topic;
  bool has_target = false, is_for_others = false;
  std::vector<std::string> rejections{};  // for TraceQuestion::filters
  std::optional<std::vector<PeerId>> addressees{};
  static constexpr auto fields =
      Fields<&HeldEvent::time_us, &HeldEvent::topic, &HeldEvent::has_target, &HeldEvent::is_for_others,
             &HeldEvent::rejections, &HeldEvent::addressees>{};
};

struct Trace {
  Topology::Way way{};
  Topology::Fate fate{};
  PeerId from;
  std::uint8_t hops = 0;
  std::string awaited;  // With Fate::waits, what the event waits for, in words.
  std::optional<HeldEvent> held{};
  std::vector<TracedSubscription> subscriptions{};
  std::uint64_t unlisted = 0;  // Further subscriptions, for which the report has no room.
  std::vector<RefusedRead> refused{};
  std::vector<KnownSubscriber> subscribers{};
  std::vector<TracedCursor> cursors{};
  static constexpr auto fields =
      Fields<&Trace::way, &Trace::fate, &Trace::from, &Trace::hops, &Trace::awaited, &Trace::held,
             &Trace::subscriptions, &Trace::unlisted, &Trace::refused, &Trace::subscribers,
             &Trace::cursors>{};
};

}  // namespace boato::report
