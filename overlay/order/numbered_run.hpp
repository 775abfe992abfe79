// SPDX-License-Identifier: Apache-2.0
// What the order channel of a topic says: which events have which numbers. The payload of one of its events:
//   | generation varint | number varint | lsn varint | n x (tag u64 BE | first varint | count varint | step
//   varint) |
// Runs follow each other without a hole: the next one begins with the number behind the last. Count 0: event
// `first` has no number, for it would have taken another one only. `step`: from
// the lsn of the run before (at first from the one in front) to its own. A generation is one founding of the
// voters' log: numbers of two generations have nothing in common.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/base/ring.hpp"
#include "overlay/stream/stream_key.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace boato {

// Events [first, first + count) of one stream have the numbers from `number` on.
struct NumberedRun {
  std::uint64_t generation = 0, lsn = 0, number = 0;
  StreamTag stream;
  Seq first;
  std::uint32_t count = 0;
  bool operator==(const NumberedRun&) const = default;

  [[nodiscard]] bool refused() const { return count == 0; }
  [[nodiscard]] std::uint64_t end() const { return number + count; }
  [[nodiscard]] Seq last() const { return Seq{first.raw() + count - 1}; }
  void skip(std::uint64_t n) {
    number += n;
    first = Seq{first.raw() + n};
    count -= static_cast<std::uint32_t>(n);
  }
};

inline constexpr std::size_t run_bytes_max = 8 + 10 + 5 + 10;
inline constexpr std::uint32_t run_events_max = std::uint32_t{1} << 20;

class RunWriter {
 public:
  explicit RunWriter(std::span<std::byte> room) : out_{room} {}
  // False, and nothing is written: no room, or the run does not follow the last one.
  bool add(const NumberedRun& run);
  [[nodiscard]] Bytes written() const { return out_.written(); }
  [[nodiscard]] bool empty() const { return out_.used() == 0; }

 private:
  ByteWriter out_;
  std::uint64_t generation_ = 0, number_ = 0, lsn_ = 0;
};

// Reads front to back. Whoever must not act on half a record asks well_formed_runs() first.
class RunReader {
 public:
  explicit RunReader(Bytes in);
  [[nodiscard]] bool next(NumberedRun& run);  // false: the end, or malformed
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  ByteReader in_;
  std::uint64_t generation_ = 0, number_ = 0, lsn_ = 0;
  bool ok_ = true;
};

[[nodiscard]] bool well_formed_runs(Bytes bytes);

// Into runs that are disjoint and rising by number: only what is not known yet, between what is. Of one that
// is refused nothing.
void place_run(Ring<NumberedRun>& runs, NumberedRun run);

}  // namespace boato
