// SPDX-License-Identifier: Apache-2.0
// A queue's log that a test writes by hand.
#pragma once

#include "overlay/queue/log_follower.hpp"
#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato::queue {

inline Buffer event_with(Bytes payload, std::string_view type = {}, std::string_view key = {}) {
  std::array<std::byte, 128> room{};
  wire::EventView event;
  event.time_us = 1'000'000;
  event.ext = Bytes{room}.first(*wire::encode_ext({type, bytes(key)}, room));
  event.payload = payload;
  return encode_event(event);
}

inline Operation decode_payload(Bytes payload, Buffer& event) {
  event = event_with(payload, operation_type);
  return decode(event);
}

// One stream publishes everything, unless `stream` changes. `state` has applied the whole log.
struct TestLog {
  explicit TestLog(const Settings& settings = {}) : state{settings} {}

  std::uint64_t append(Buffer event) {
    events.emplace_back(generation, std::move(event));
    changes.clear();
    state.apply(at(events.size()), decode(events.back().second), changes);
    return events.size();
  }
  std::uint64_t add(const Operation& operation) {
    return append(event_with(encode(operation), operation_type));
  }
  std::uint64_t put(std::string_view key = {}, Duration delay = {}) {
    const Buffer event = event_with(bytes("payload"), {}, key);
    return delay == Duration{0} ? append(event) : add(Put{{event}, delay});
  }
  std::uint64_t put_with(const Attribute& attribute, Duration delay = {}) {
    std::array<std::byte, 128> room{};
    wire::EventView view;
    view.attributes = Bytes{room}.first(*wire::encode_attributes(std::array{attribute}, room));
    const Buffer event = encode_event(view);
    return add(Put{{event}, delay});
  }
  // Returns the numbers of the messages that are granted.
  std::vector<std::uint64_t> want(std::uint64_t credit) {
    add(Settle{{}, Settle::Want{UINT32_MAX, credit}});
    return granted();
  }
  void settle(Action action, LeaseId lease, Duration duration = {}) {
    add(Settle{{{action, lease, 1, duration}}});
  }
  [[nodiscard]] Buffer checkpoint() const {
    const Buffer snapshot = state.snapshot();
    return event_with(encode(Checkpoint{generation, state.place().number, 0, 0, 1, snapshot}),
                      operation_type);
  }

  [[nodiscard]] std::vector<std::uint64_t> granted() const {
    std::vector<std::uint64_t> numbers;
    numbers.reserve(changes.grants.size());
    for (const LeaseId id : changes.grants) numbers.push_back(state.leases().find(id)->number);
    return numbers;
  }
  [[nodiscard]] LogEvent at(std::uint64_t number) const {
    const auto& [of_generation, event] = events.at(number - 1);
    return {{of_generation, number}, stream, Seq{number}, event};
  }
  // Acts as the follower's readers. The events from `hole_first` to `hole_last` are missing.
  void read(LogFollower& follower, std::uint64_t hole_first = 1, std::uint64_t hole_last = 0) const {
    Changes ignored;
    for (int readers = 0; readers < 10; ++readers) {
      std::uint64_t from = follower.read_from().value_or(follower.last_seen() + 1);
      if (follower.read_last() > 0) from = events.size() + 1 - follower.read_last();
      events_read += events.size() + 1 - from;
      if (follower.read_from()) follower.on_reading();
      for (std::uint64_t number = from; number <= events.size(); ++number)
        if (number < hole_first || number > hole_last) follower.on_event(at(number), ignored);
      follower.on_live();
      if (!follower.read_from()) return;
    }
  }

  std::uint64_t generation = 1;
  StreamKey stream{};
  std::vector<std::pair<std::uint64_t, Buffer>> events;
  State state;
  Changes changes;
  mutable std::uint64_t events_read = 0;
};

}  // namespace boato::queue
