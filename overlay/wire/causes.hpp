// SPDX-License-Identifier: Apache-2.0
// What an event comes after, besides those before it in its own stream: one number per stream, which covers
// all below it. Stands among the extras (id 3) of the first event of a batch, for the whole batch: a busy
// publisher pays once. Only the nearest are named, for each of them names its own (order/heads.hpp).
//   cause: | stream tag u64 BE | seq varint |       by strictly rising tag
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <optional>
#include <span>

namespace boato::wire {

struct Cause {
  StreamTag stream;
  Seq seq;
  auto operator<=>(const Cause&) const = default;
};

inline constexpr std::size_t causes_max = 1024;
inline constexpr std::size_t causes_bytes_max = causes_max * 18;

// `causes` by rising tag, causes_max at most (checked); causes_bytes_max of room are always enough.
[[nodiscard]] Bytes encode_causes(std::span<const Cause> causes, std::span<std::byte> room);

// Front to back; what was read is sound, whatever comes behind it.
class CausesReader {
 public:
  explicit CausesReader(Bytes in) : in_{in} {}
  [[nodiscard]] bool next(Cause& cause);  // false: the end, or malformed
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  Bytes in_;
  Cause last_{};
  std::size_t read_ = 0;
  bool ok_ = true;
};

[[nodiscard]] bool well_formed_causes(Bytes bytes);

// Those of a batch that parses; none if its first event has no extras, or malformed ones.
[[nodiscard]] Bytes causes_of(Bytes batch);
// In a FIFO topic, the first batch of an outbox's stream names the last event of the stream before it.
[[nodiscard]] std::optional<Cause> predecessor_of(Bytes batch);

}  // namespace boato::wire
