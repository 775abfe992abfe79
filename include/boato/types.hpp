// SPDX-License-Identifier: Apache-2.0
// Values of the public API. No thread, and no allocation except where a std type says so.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>

namespace boato {

using Duration = std::chrono::microseconds;
using WallTime = std::chrono::sys_time<std::chrono::microseconds>;

// A view; whoever passes it owns the memory until the call returns.
using Bytes = std::span<const std::byte>;

[[nodiscard]] inline Bytes bytes(std::string_view text) { return std::as_bytes(std::span{text}); }

// The name of a peer: its Ed25519 public key. Its text form is 52 letters, base32 in lower case.
struct PeerId {
  std::array<std::uint8_t, 32> raw{};
  auto operator<=>(const PeerId&) const = default;
};

// The name of an event inside its topic: the place `seq` (from 1) in the stream of one start (`incarnation`)
// of a publisher.
struct EventId {
  PeerId publisher;
  std::uint64_t incarnation = 0;
  std::uint64_t seq = 0;
  auto operator<=>(const EventId&) const = default;
};

// std::monostate is nil: the attribute is there, and has no value.
using Value = std::variant<std::monostate, bool, std::int64_t, double, std::string_view, Bytes>;

// At most 32 per event; a name has at most 64 bytes, a string value 1 KiB, all of them 8 KiB.
struct Attribute {
  std::string_view name;
  Value value;
};

enum class Reliability : std::uint8_t { unreliable, reliable, uniform };
// total_causal: and nobody is handed an event before it has its number, in whatever order it reads; so an
// answer always has a higher one than what it answers to.
enum class Order : std::uint8_t { none, fifo, causal, total, total_causal };
enum class Durability : std::uint8_t { memory, disk };
enum class Sequencer : std::uint8_t { decentralised, centralised };
enum class Hold : std::uint8_t { none, cursors, checkpoint };
// none: events carry no signature. Links still encrypt and authenticate, but a member that forwards or stores
// an event could forge one.
enum class Signing : std::uint8_t { publisher, none };
// Which one of several members an event is for (Target::any).
enum class Pick : std::uint8_t { random, nearest, least_loaded };

// What a topic promises. Two declarations of one topic must be equal, else the later one gets Errc::conflict.
struct Contract {
  // The value of `retain_for` until the program sets it. It differs from an explicit ten minutes.
  static constexpr Duration default_age = std::chrono::minutes{10} - Duration{1};

  Reliability reliability = Reliability::reliable;
  Order order = Order::fifo;
  Durability durability = Durability::memory;  // disk: fsynced by a replica before it counts as stored
  std::uint32_t replicas = 3;                  // or as many as there are
  // Replicas let go at whichever of the three limits is met first; 0 = no such limit. A reliable topic in
  // memory without a total order has none: its members keep events for retain_for (a day at most) for those
  // that are cut off, as far as their caches have room.
  // A topic that is declared without any limit retains 10 GiB on disk, and ten minutes in memory.
  Duration retain_for = default_age;
  std::uint64_t retain_bytes = 0;
  std::uint64_t retain_count = 0;
  // cursors: what a live durable cursor has not passed outlives age and count. checkpoint: the three limits
  // have no effect, and only PublishOptions::keep_from deletes events; it needs a total order.
  Hold hold = Hold::none;
  Sequencer sequencer = Sequencer::decentralised;
  std::string domain{};  // empty = its own; else the name of a topic that says all the rest: see Peer::topic
  // Publishing is refused with no_quorum while the topic has fewer replicas. 0: any number will do.
  std::uint32_t min_replicas = 0;
  // At most 2 KiB for the application. It is compared like the other fields, and never changes.
  std::string note{};
  // A predicate on the attributes of nodes, such as "site = 'eu'". Only the nodes that match are replicas.
  // Empty: any storage node, or what `replicas.place` says. At most 1 KiB.
  std::string place{};
  // It never changes. Signing::none cannot be combined with Hold::checkpoint.
  Signing signing = Signing::publisher;

  // `retain_for`, with default_age as ten minutes.
  [[nodiscard]] Duration age_limit() const {
    return retain_for == default_age ? std::chrono::minutes{10} : retain_for;
  }
  bool operator==(const Contract& other) const {
    const auto rest = [](const Contract& c) {
      return std::tie(c.reliability, c.order, c.durability, c.replicas, c.retain_bytes, c.retain_count,
                      c.hold, c.sequencer, c.domain, c.min_replicas, c.note, c.place, c.signing);
    };
    return age_limit() == other.age_limit() && rest(*this) == rest(other);
  }
};

// The k-th part of a topic for a key: "orders" -> "orders/3". k topics, k orders. k = 0 counts as 1.
[[nodiscard]] std::string partition(std::string_view topic, std::string_view key, std::uint32_t k);

// Text forms of a PeerId: 52 letters of base32 in lower case, and back. False if the text is not one.
[[nodiscard]] std::string to_text(const PeerId& id);
[[nodiscard]] bool from_text(std::string_view text, PeerId& id);

}  // namespace boato
