// SPDX-License-Identifier: Apache-2.0
// The events of a queue's log. An event with another content type than `operation_type` is a plain put.
#pragma once

#include "overlay/queue/message.hpp"

#include <array>
#include <optional>
#include <variant>

namespace boato::queue {

inline constexpr std::string_view operation_type = "application/vnd.boato.queue";
inline constexpr std::uint64_t credit_max = 65536;
inline constexpr std::uint64_t leases_per_operation_max = 65536;

// The upper 24 bits name an epoch of the queue's state, and the others count its grants.
using LeaseId = std::uint64_t;
[[nodiscard]] constexpr std::uint64_t epoch_of(LeaseId lease) { return lease >> 40; }

using OnceKey = std::array<std::uint64_t, 2>;  // a hash; all zero: none

// Where a forwarded message comes from: an outbox of another queue, or a stream of a bound topic.
struct Origin {
  std::uint64_t id = 0;     // 0: the message is not forwarded
  std::uint64_t first = 0;  // the numbers from here to before `seq` hold no message for the queue
  std::uint64_t seq = 0;
  std::uint64_t time_us = 0;  // of a stream's event; it shows when the stream's numbers have restarted
};

struct Put {
  Message message;
  Duration delay{}, ttl{};
  OnceKey once{};
  Origin origin{};
};

enum class Action : std::uint8_t {
  ack,
  nack,     // the message waits again after `duration`
  release,  // the application never saw it, so it was no try
  extend,   // the lease lasts at least `duration` from now
  detach,   // the lease outlives its consumer
};

struct Settle {
  struct Entry {
    Action action{};
    LeaseId first = 0;
    std::uint64_t count = 1;
    Duration duration{};
  };
  // The consumer takes `credit` more messages, counted from its grant number `base`.
  struct Want {
    std::uint64_t base = 0, credit = 0;
    bool in_line = false;  // with a single active consumer: it keeps its turn, even without credit
  };
  std::vector<Entry> entries{};
  std::optional<Want> want{};
};

struct AckAndPut {
  LeaseId lease = 0;
  std::string_view target;
  Message message;
};

// A timer that has run out. `stamp` says which one: a later timer for the same subject has another stamp.
struct Timeout {
  enum class Kind : std::uint8_t {
    lease,  // subject: the lease; stamp: the number of its extensions
    delay,  // subject: the message; stamp: the number of the event that delayed it
    ttl,    // subject: the message
    once,   // subject: the last message whose `once` key is forgotten
  };
  Kind kind{};
  std::uint64_t subject = 0, stamp = 0;
};
// After the loss of a whole log, an old event can get a number in the next one. An operation that names
// numbers therefore also names the state that it is meant for, by its origin.
struct Due {
  std::uint64_t origin = 0;
  std::vector<Timeout> timeouts{};
};

struct Gone {
  StreamKey consumer;
  LeaseId unseen_from = 0;  // its leases from here on were granted after it had stopped; 0: none
};

// The target queue has the entries of its outbox up to `upto`.
struct Forwarded {
  std::string_view target;
  std::uint64_t origin = 0, upto = 0;
};

// A copy of an old message. The log can then be trimmed beyond the original.
struct Move {
  std::uint64_t origin = 0, number = 0;
  Message message;
};

// One part of a snapshot of the state after event `version`. It is void if its number is of another
// generation than that event's, because the log may have lost or replaced the event.
struct Checkpoint {
  std::uint64_t generation = 0, version = 0;
  std::uint64_t trimmed_bytes = 0;  // the log's size before `keep_from`
  std::uint64_t part = 0, parts = 0;
  Bytes bytes;
};

struct WantCheckpoint {};

// The log has a hole that no checkpoint covers. All keepers start with an empty state at `from`.
// It is void if such a checkpoint precedes it after all.
struct Salvage {
  std::uint64_t from = 0;
};

// The binding is in place. `missed` events of its topics were no longer available.
struct Bound {
  std::uint64_t missed = 0;
};

// No replica has the events from `first` to `last` any more. The messages in them are given up.
struct Lost {
  std::uint64_t origin = 0, first = 0, last = 0;
};

// The index is the operation's first byte. std::monostate: malformed or unknown, and without effect.
using Operation = std::variant<std::monostate, Put, Settle, AckAndPut, Due, Gone, Forwarded, Move, Checkpoint,
                               WantCheckpoint, Salvage, Bound, Lost>;

[[nodiscard]] Buffer encode(const Operation& operation);
// `event` is a whole event of the log. The result points into it.
[[nodiscard]] Operation decode(Bytes event);
// The message that an event of the log carries.
[[nodiscard]] std::optional<Message> message_in(Bytes event);

}  // namespace boato::queue
