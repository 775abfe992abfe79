// SPDX-License-Identifier: Apache-2.0
// The session between a client and the keeper that serves it. Both send direct messages, which may be lost.
// A client that misses one starts a new session, and its Hello says what it has.
#pragma once

#include "overlay/queue/operations.hpp"

#include <compare>

namespace boato::queue {

struct LogPlace {
  std::uint64_t generation = 0, number = 0;
  auto operator<=>(const LogPlace&) const = default;
};

// An event that did not have the effect that its publisher asked for.
struct Outcome {
  enum class Kind : std::uint8_t {
    fenced,     // `subject` of the operation's `entry` is no current lease
    duplicate,  // the put has the `once` key of message `subject`, whose ID is `first`
    full,       // the put exceeded the depth limit
  };
  Kind kind{};
  Seq seq{};  // in the publisher's stream
  std::uint64_t entry = 0, subject = 0;
  EventId first{};
};

// Since the queue was created.
struct Totals {
  std::uint64_t put = 0, acked = 0, redelivered = 0, dead = 0;
  std::uint64_t missed = 0;  // events that the binding could not get, and messages that all replicas lost

  void write(Writer& out) const { out.numbers(put, acked, redelivered, dead, missed); }
  void read(Reader& in) { in.numbers(put, acked, redelivered, dead, missed); }
};

struct Figures {
  Totals totals;
  std::uint64_t waiting = 0, leased = 0, delayed = 0, forwarding = 0, consumers = 0;
  std::uint64_t log_bytes = 0, oldest_age_us = 0;
  bool bound = false;
  bool lacks_room = false;  // the keeper's store is nearly full, so producers must refuse puts

  [[nodiscard]] std::uint64_t depth() const { return waiting + leased + delayed; }
};

// Starts a session, and is repeated to keep it. The keeper answers each with an Update.
struct Hello {
  std::uint64_t log_id = 0, session = 0;
  bool starts = false;
  LeaseId last_lease = 0;  // the client has all its leases up to this one
  LogPlace known;          // and the outcomes of its events up to here
};

struct Grant {
  LeaseId lease = 0;
  std::uint64_t number = 0, tries = 0;
  Message message;  // always with an ID
};

struct Update {
  std::uint64_t session = 0;
  std::uint64_t counter = 0;  // from 1; 0: the keeper cannot serve the session, and the rest is empty
  LogPlace place;
  std::uint64_t outcomes_after = 0;  // the keeper does not know the outcomes up to this number
  // Of the client as a consumer. `unsent` of its grants will follow.
  std::uint64_t granted = 0, credit = 0, unsent = 0;
  Figures figures;
  std::vector<Outcome> outcomes;
  std::vector<Grant> grants;
};

[[nodiscard]] Buffer encode(const Hello& hello);
[[nodiscard]] std::optional<Hello> decode_hello(Bytes bytes);
void encode(const Update& update, Buffer& buffer);
[[nodiscard]] std::optional<Update> decode_update(Bytes bytes);

}  // namespace boato::queue
