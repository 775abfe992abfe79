// SPDX-License-Identifier: Apache-2.0
// Extra room in a send queue for lists: of a topic's streams, or of its last values. Such a list is sent at
// once, and may exceed the queue's limit. Its receiver cannot tell that a page is missing, so no page may
// follow a refused one.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/kind.hpp"

#include <algorithm>
#include <array>

namespace boato {

class ListRoom {
 public:
  [[nodiscard]] static bool is_page(Bytes envelope) {
    using wire::Kind;
    constexpr std::array kinds{Kind::start_tell, Kind::retired,     Kind::past_tell,
                               Kind::cursor_ask, Kind::cursor_tell, Kind::order_snapshot};
    constexpr std::byte msgpack_fixarray{0x90};
    return envelope.size() > 1 && (envelope[0] & std::byte{0xf0}) == msgpack_fixarray &&
           std::ranges::count(kinds, static_cast<Kind>(envelope[1])) > 0;
  }

  // Call it before each frame, with the bytes that the queue holds.
  void update(std::size_t queued) {
    bytes_ = std::min(bytes_, queued);
    if (bytes_ <= bytes_max_ / 8) is_full_ = false;
  }
  // False: the page is refused.
  [[nodiscard]] bool add_page(std::size_t size) {
    is_full_ = is_full_ || (bytes_ > 0 && bytes_ + size > bytes_max_);
    if (!is_full_) bytes_ += size;
    return !is_full_;
  }
  // The queue may exceed its limit by so much.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  static constexpr std::size_t bytes_max_ = std::size_t{8} << 20;

  std::size_t bytes_ = 0;
  bool is_full_ = false;
};

}  // namespace boato
