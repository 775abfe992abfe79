// SPDX-License-Identifier: Apache-2.0
// Remembers which events and gaps one subscription has delivered, so that a trace can give a verdict. It
// keeps one range for each stream, and the latest gaps and skips. Where it has forgotten something, it says
// so.
#pragma once

#include <boato/event.hpp>

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace boato {

// An event in the topic that carries it, which for a name in a domain is the domain.
struct CarriedEvent {
  std::uint64_t stream = 0;  // A hash of the topic, the publisher and its incarnation.
  std::uint64_t seq = 0;

  [[nodiscard]] static CarriedEvent of(std::string_view carrier, const EventId& id);
  // Whether this is one of `count` consecutive events.
  [[nodiscard]] bool is_among(const CarriedEvent& first, std::uint64_t count) const {
    return stream == first.stream && seq >= first.seq && seq - first.seq < count;
  }
};

// The values travel in reports, so they must not be renumbered.
enum class EventPlace : std::uint8_t {
  unseen,      // The subscription has delivered no event of the stream.
  earlier,     // It precedes the first delivered event of its stream.
  later,       // It follows the last one.
  between,     // It lies between the two, where the subscription has skipped events that it no longer knows.
  delivered,   // The subscription has delivered it.
  in_gap,      // A gap covers it.
  forgotten,   // The records no longer reach it.
  queued,      // It waits in the subscription's queue.
  in_handler,  // The handler has not returned from it.
  unread,      // It waits in the connection to a client of the node.
  skipped,     // It lies between two delivered events, and was not delivered. No gap covers it.
};

struct EventFinding {
  EventPlace place = EventPlace::unseen;
  // The reason of the gap that covers the event. For an event that was not delivered, it is else the reason
  // of a gap that names no stream, and may cover the event.
  std::string gap{};
  std::uint64_t ahead = 0;  // The events before a queued one.
};

class HandedEvents {
 public:
  HandedEvents() = default;
  ~HandedEvents() { clear(); }
  HandedEvents(const HandedEvents&) = delete;
  HandedEvents& operator=(const HandedEvents&) = delete;

  void add_events(const CarriedEvent& first, std::uint64_t count);
  void add_gap(const Gap& gap);
  void clear();

  [[nodiscard]] EventFinding find(const CarriedEvent& event) const;
  // What a gap that is not delivered yet says about the event. Empty: nothing.
  [[nodiscard]] static std::optional<EventFinding> find_in(const Gap& gap, const CarriedEvent& event);

 private:
  // All subscriptions of a process share the larger allowance. That is about 15 MB.
  static constexpr std::size_t streams_least = 64, streams_most = 16'384, shared_streams_max = 262'144;
  static constexpr std::size_t holes_max = 32;

  struct Stream {
    std::uint64_t first = 0, last = 0, count = 0;
    std::uint64_t forgotten_upto = 0;  // Gaps up to here are no longer listed.
    std::uint64_t vague_upto = 0;      // The same for skips.
    std::uint32_t numbered_gaps = 0;   // as many as there were at its last event
  };
  struct Hole {
    CarriedEvent first;
    std::uint64_t count = 0;
    Gap::Reason reason{};
  };
  using Streams = std::unordered_map<std::uint64_t, Stream>;

  Stream& edit(std::uint64_t stream);
  void add_hole(std::vector<Hole>& holes, std::uint64_t Stream::*unlisted_upto, const Hole& hole);

  inline static std::atomic<std::size_t> shared_streams{0};
  Streams recent_, older_;  // When `recent_` is full, it replaces `older_`.
  std::vector<Hole> holes_, skips_;
  // Gaps in a total order name sequence numbers. The next event of each stream shows what they have covered.
  std::uint32_t numbered_gaps_ = 0;
  Gap::Reason numbered_reason_{};
  std::string period_cause_;  // of the last gap that names only a period
  bool has_forgotten_ = false;
};

}  // namespace boato
