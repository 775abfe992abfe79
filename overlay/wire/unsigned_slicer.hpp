// SPDX-License-Identifier: Apache-2.0
// Cuts runs of events out of an unsigned batch. A slice is an unsigned batch itself, so nothing is hashed.
#pragma once

#include "overlay/wire/batch.hpp"

#include <array>

namespace boato::wire {

class UnsignedSlicer {
 public:
  // The batch must parse, and its bytes must outlive the calls below.
  void read(const BatchView& batch) {
    batch_ = batch;
    for (std::size_t i = 0; i < batch.count; ++i)
      begins_[i + 1] = begins_[i] + static_cast<std::uint32_t>(event_bytes(batch.events.subspan(begins_[i])));
  }

  // The slice has `count` events of the batch, from its event `index` on.
  [[nodiscard]] std::size_t piece_bytes(std::size_t index, std::size_t count) const {
    return batch_header_bytes + begins_[index + count] - begins_[index];
  }
  void write_piece(std::size_t index, std::size_t count, ByteWriter& out) const {
    BOATO_CHECK(count > 0 && index + count <= batch_.count && batch_.may_be_cut);
    BatchView slice = batch_;
    slice.count = static_cast<std::uint16_t>(count);
    slice.first = Seq{batch_.first.raw() + index};
    slice.before = static_cast<std::uint8_t>(batch_.before + index);
    slice.after = static_cast<std::uint8_t>(batch_.total() - slice.before - count);
    write_header(slice, out);
    out.bytes(batch_.events.subspan(begins_[index], begins_[index + count] - begins_[index]));
  }

 private:
  BatchView batch_;
  std::array<std::uint32_t, batch_events_max + 1> begins_{};  // the offset of each event, and their end
};

}  // namespace boato::wire
