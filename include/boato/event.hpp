// SPDX-License-Identifier: Apache-2.0
// What a subscription hands out: one typed stream of events, gaps and states.
#pragma once

#include <boato/types.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace boato {

// One event as it was published. Cheap to copy (one counted reference), immutable, and safe to share between
// threads. All views live as long as any copy of the event; an event that is kept keeps the memory of its
// batch (at most 64 KiB, or one large event).
class Event {
 public:
  Event() = default;
  Event(const Event& other) noexcept;
  Event(Event&& other) noexcept : shared_{std::exchange(other.shared_, nullptr)}, index_{other.index_} {}
  Event& operator=(Event other) noexcept {
    std::swap(shared_, other.shared_);
    std::swap(index_, other.index_);
    return *this;
  }
  ~Event();

  [[nodiscard]] std::string_view topic() const;
  [[nodiscard]] std::string_view domain() const;  // whose stream and number it has; most often topic() itself
  [[nodiscard]] EventId id() const;
  [[nodiscard]] WallTime time() const;         // the publisher's clock: information, not order
  [[nodiscard]] std::uint64_t number() const;  // place in the topic's total order; 0 if the topic has none
  [[nodiscard]] std::string_view key() const;
  [[nodiscard]] std::string_view content_type() const;
  [[nodiscard]] Bytes payload() const;
  [[nodiscard]] std::string_view text() const;  // the same bytes
  [[nodiscard]] const Value* find(
      std::string_view attribute) const;                        // null if absent; O(number of attributes)
  [[nodiscard]] std::span<const Attribute> attributes() const;  // by rising name
  [[nodiscard]] unsigned hops() const;  // links it crossed on its way here; 0 for own events

 private:
  friend struct EventAccess;
  struct SharedBatch* shared_ = nullptr;
  std::uint32_t index_ = 0;
};

// Events [first, last] of one stream, or numbers [first, last] of an ordered topic, will not come. Of topics
// that share a domain, `topic` is the one that names it: which of them these would have been for is not
// known.
struct Gap {
  // repeated: after the sequence numbers have restarted, these went to events that the subscription has had,
  // or that precede it.
  enum class Reason : std::uint8_t { lost, expired, overflow, refused, not_for_you, repeated };
  std::string topic;
  // Its publisher and incarnation, both zero if no event and no roster tells them; seq is `first`.
  std::optional<EventId> stream;
  std::uint64_t first = 0, last = 0;
  Reason reason{};
  // Set if no peer can name the events: an unknown number of them, perhaps none, were published in this
  // period. There is no stream then, and the range from `first` to `last` is empty.
  struct Period {
    WallTime from, to;
  };
  std::optional<Period> between{};
  // With a period: why the events are unknown, such as "absence". docs/guarantees.md lists the causes.
  std::string cause{};

  [[nodiscard]] static Gap unknown(std::string of_topic, Period period, std::string_view why = {}) {
    return {std::move(of_topic), std::nullopt, 1, 0, Reason::lost, period, std::string{why}};
  }
};

struct Status {
  enum class Kind : std::uint8_t {
    ready,    // nothing published from here on is missed
    live,     // history is handed out, what follows is new
    lagging,  // this subscription is `behind` by so many events and catches up
    no_quorum,
    quorum_back,
    topic_refused,  // `detail` says why; if the subscription goes on, `ready` comes again
    fenced,
    member_joined,  // another peer has begun to receive the topic (Member::receives)
    member_left,    // it has stopped, left or failed
    closed,
    // SubscribeOptions::optimistic: of the events handed out so far all but the last `behind` stand for ever.
    // The last of those that stand is event `number` of the topic.
    decided,
  };
  Kind kind{};
  std::string topic;
  std::string detail;
  std::uint64_t behind = 0;
  std::uint64_t number = 0;  // decided
  std::optional<PeerId> peer;
};

// Only with SubscribeOptions::optimistic: the order that was decided is not the one in which events were
// handed out. Undo the last `events` of them, `from` being the first of these, newest first. They come again
// behind this: with their numbers, or once more without if they are still not decided.
struct Rollback {
  std::string topic;
  EventId from;
  std::uint64_t events = 0;
};

using Item = std::variant<Event, Gap, Status, Rollback>;

// "lost", "expired", ... and "ready", "live", ... as in --json output.
[[nodiscard]] std::string_view to_string(Gap::Reason reason);
[[nodiscard]] std::string_view to_string(Status::Kind kind);

}  // namespace boato
