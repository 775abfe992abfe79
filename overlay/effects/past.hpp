// SPDX-License-Identifier: Apache-2.0
// The past of a topic, as the stores of its replicas give it: where a reader begins, and what it gets.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/slab.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/effects/ended.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// One subscription of this process that reads the past of a topic; never reused. Other peers only echo it.
using ReaderId = Strong<struct ReaderIdTag, std::uint32_t>;

enum class PastKind : std::uint8_t {  // wire values
  now = 0,
  beginning = 1,  // everything that is kept
  number = 2,     // each stream from this number on
  events = 3,     // the last so many of the topic
  time = 4,       // from this time on, us since 1970 by the clocks of publishers
  last = 5,       // the last value of each key, then now
};
struct PastStart {
  PastKind kind{};
  std::uint64_t value = 0;
  std::string after{};    // last: of the keys behind this one
  bool minority = false;  // the reachable replicas suffice, even without a quorum
};

// What the checkpoints of a topic have released.
struct LogFloor {
  std::uint64_t generation = 0;  // of the voters' log that committed the newest checkpoint
  std::uint64_t checkpoint = 0;  // its sequence number; 0: there is none
  std::uint64_t keep_from = 0;   // the lowest sequence number that is retained
  auto operator<=>(const LogFloor&) const = default;
};

// The numbers above `from` and up to `upto` of one stream.
struct StreamSpan {
  PeerId publisher;
  Incarnation incarnation;
  Seq from, upto;
  auto operator<=>(const StreamSpan&) const = default;
};

// The events that a live subscription lacks: those from a sequence number on, or parts of streams.
struct MissingEvents {
  std::uint64_t number = 0;
  std::vector<StreamSpan> streams{};
  Order order = Order::fifo;  // of the subscription
};

// Events that were asked for and lie only in the store: to be read, and answered by PeerCore::on_read. One of
// three: ranges; what stands from a place on in the order of arrival; where a reader begins.
struct ReadWish {
  LinkId to;  // who asked; zero: this peer itself
  TopicTag topic;
  TopicId id;
  ReaderId reader{};  // who asks there; zero: a member that pulls
  std::vector<StreamSpan> ranges{};
  std::uint64_t place = 0;
  PastStart start{};
  std::string where{};                // the reader's predicate; empty: it wants everything
  std::uint64_t window = 0;           // bytes that the answer may still have, in further pages
  bool below_floor = false;           // The ranges include the last values that have outlived the retention.
  std::uint64_t batches_sent = 0;     // in the earlier pages of the answer
  std::optional<EndedQuery> ended{};  // It replaces the questions above.

  // Not 0: the answer has about `window` bytes of this generation's index, from the number `start.value` on.
  std::uint64_t index_generation = 0;
  // A page of events ends with the batch that reaches this size, so that it fits the queue of its link.
  std::size_t page_bytes = SIZE_MAX;

  // The ranges belong to an order channel. The answer says where a reader of this sequence number begins.
  [[nodiscard]] bool seeks_number() const { return start.kind == PastKind::beginning; }
};

// A block of the index by number (order/number_index.hpp).
struct StoredNumbers {
  PeerId announcer;
  std::vector<std::byte> runs;
  std::uint64_t retained_from = 0;  // The announcements of the block's lower numbers have expired.
};

struct ReadAnswer {
  std::vector<EventRef> batches{};  // in the order of the question
  struct Expired {
    std::size_t before = 0;  // the batch that comes next
    StreamSpan span;
  };
  std::vector<Expired> expired{};  // of what was asked for: their own time is over
  bool more = false;               // the answer ended before the question did
  std::uint64_t place = 0;         // to go on from in the order of arrival
  std::vector<StreamSpan>
      starts{};  // by stream: behind `from` they begin for the reader; others at their ends
  std::vector<std::uint16_t> values{};  // last values: which event of each batch
  std::vector<StreamSpan> damaged{};    // The answer omits these events.
  bool failed = false;                  // The store could not be read, so the answer proves nothing.
  EndedAnswer ended{};
  std::vector<StoredNumbers> numbers{};  // by their last numbers
};

}  // namespace boato
