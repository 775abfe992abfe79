// SPDX-License-Identifier: Apache-2.0
// A condition on an event of a topic with a total order: it gets one certain number, or none. Whoever
// publishes what follows from number n alone asks for n + 1 (compare and set). The number stands among the
// event's extras (id 5) and is signed with them; the event's flags say that it is there, so that others need
// not look. The first event of a group (event_group.hpp) has a condition too.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/event_group.hpp"

#include <cstdint>
#include <optional>

namespace boato::wire {

struct Condition {
  Seq seq;
  std::uint64_t only_as = 0;  // the number
  EventGroup group{};         // only if there is no such number
  bool operator==(const Condition&) const = default;
};

// Extras that are malformed have no condition.
[[nodiscard]] std::optional<Condition> condition_of(Seq seq, const EventView& event);

// f(const Condition&) for each event of a batch that parses and has one, in the order of the stream.
template <class F>
void each_condition(const BatchView& batch, F&& f) {
  EventCursor cursor{batch.events};
  Seq seq = batch.first;
  for (EventView event; cursor.next(event); seq = next(seq))
    if (const auto condition = condition_of(seq, event)) f(*condition);
}

}  // namespace boato::wire
