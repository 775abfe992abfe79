// SPDX-License-Identifier: Apache-2.0
// Limits how many events of one stream a causal reader requests at once.
//
// A replica answers stream by stream. Where the streams depend on each other, the reader can deliver only the
// first events of a page, and drops those that it cannot buffer. A request therefore has as many events as
// were delivered after the previous one, or twice as many if all of them were. The reader thus drops about
// as many events as it delivers, at most.
#pragma once

#include "overlay/stream/stream.hpp"

#include <algorithm>
#include <cstdint>

namespace boato {

class ReadAhead {
 public:
  // Returns the end of the request for the hole after `done`.
  [[nodiscard]] Seq limit(Seq done, Seq hole_end) {
    if (done > from_) {
      const std::uint64_t delivered = done.raw() - from_.raw();
      events_ = !has_asked_ ? first_events : delivered >= events_ ? 2 * delivered : delivered;
      from_ = done;
      is_lifted_ = false;
    }
    has_asked_ = true;
    is_cut_ = !is_lifted_ && hole_end.raw() - done.raw() > events_;
    return is_cut_ ? Seq{done.raw() + events_} : hole_end;
  }

  // Call it when the replica lacks the requested events. True: the request was limited, and the next one
  // covers the whole hole.
  [[nodiscard]] bool lift(Seq done) {
    if (!is_cut_ || done != from_) return false;
    is_lifted_ = true;
    return true;
  }

 private:
  static constexpr std::uint64_t first_events = 4;

  Seq from_;  // The last request began after this event.
  std::uint64_t events_ = first_events;
  bool has_asked_ = false;
  bool is_cut_ = false;
  bool is_lifted_ = false;
};

}  // namespace boato
