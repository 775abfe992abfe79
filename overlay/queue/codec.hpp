// SPDX-License-Identifier: Apache-2.0
// The field encodings of queue operations, snapshots and session messages: LEB128 numbers, and bytes behind
// their length.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/stream/stream_key.hpp"

#include <algorithm>
#include <vector>

namespace boato::queue {

using Buffer = std::vector<std::byte>;

// Longer durations are cut to this, so that no deadline overflows.
inline constexpr Duration duration_max = std::chrono::hours{24 * 365 * 100};

// The same on every host. It does not resist an attacker.
[[nodiscard]] inline std::uint64_t hash_of(Bytes input, std::uint64_t seed = 0) {
  std::uint64_t hash = mix(seed + input.size());
  for (const std::byte byte : input) hash = mix(hash + static_cast<std::uint64_t>(byte) + 1);
  return hash;
}

class Writer {
 public:
  explicit Writer(Buffer& out) : out_{out} {}

  void number(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) out_.push_back(static_cast<std::byte>(value | 0x80));
    out_.push_back(static_cast<std::byte>(value));
  }
  template <class... Values>
  void numbers(Values... values) {
    (number(static_cast<std::uint64_t>(values)), ...);
  }
  void duration(Duration d) { numbers(std::clamp(d, Duration{0}, duration_max).count()); }
  void raw(Bytes b) { out_.insert(out_.end(), b.begin(), b.end()); }
  void blob(Bytes b) {
    number(b.size());
    raw(b);
  }
  void text(std::string_view s) { blob(bytes(s)); }
  void stream(const StreamKey& key) {
    raw(view(key.publisher));
    number(key.incarnation.raw());
  }
  void id(const EventId& event) {
    raw(view(event.publisher));
    numbers(event.incarnation, event.seq);
  }

 private:
  Buffer& out_;
};

class Reader : public ByteReader {
 public:
  using BasicReader::BasicReader;

  std::uint64_t number() { return varint(); }
  std::uint64_t at_most(std::uint64_t most) {
    const std::uint64_t value = number();
    return require(value <= most) ? value : 0;
  }
  std::size_t size_at_most(std::size_t most) { return static_cast<std::size_t>(at_most(most)); }
  template <class... Values>
  void numbers(Values&... values) {
    ((values = number()), ...);
  }
  bool flag() { return at_most(1) == 1; }
  template <class E>
  E choice(E last) {
    return static_cast<E>(at_most(static_cast<std::uint64_t>(last)));
  }
  // The length of a list whose elements take at least one byte each.
  std::size_t count() { return size_at_most(left()); }
  Duration duration() { return Duration{static_cast<Duration::rep>(at_most(duration_max.count()))}; }
  Bytes blob() { return bytes(count()); }
  std::string_view text() { return boato::text(blob()); }
  StreamKey stream() {
    StreamKey key;
    array(key.publisher.raw);
    key.incarnation = Incarnation{number()};
    return key;
  }
  EventId id() {
    const StreamKey key = stream();
    return {key.publisher, key.incarnation.raw(), number()};
  }
};

}  // namespace boato::queue
