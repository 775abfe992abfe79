// SPDX-License-Identifier: Apache-2.0
// The rules of the index by number, which a replica on disk derives from its order channel. The index
// consists of blocks. A block has consecutive numbers of one generation, from one stream of the channel.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/order/run_search.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace boato {

inline constexpr std::size_t index_page_blocks_max = 4096;

struct NumberBlock {
  SeqRange announcements;
  std::vector<NumberedRun> runs;  // Empty: the announcements have no numbers.

  [[nodiscard]] std::uint64_t generation() const { return runs.empty() ? 0 : runs.back().generation; }
  [[nodiscard]] std::uint64_t end() const { return runs.empty() ? 0 : runs.back().end(); }
};

// Appends the next announcement of a stream to that stream's blocks.
void extend_blocks(std::vector<NumberBlock>& blocks, const Announcement& announcement);

// StoredNumbers::retained_from for a block of a stream with this floor. Nothing: it cannot be found out.
[[nodiscard]] std::optional<std::uint64_t> first_retained(
    SeqRange announcements, Seq floor, const std::function<std::optional<Announcement>(Seq)>& lookup);

// The runs from this number on, up to the first hole. They begin later only if the number before them has
// expired.
[[nodiscard]] std::vector<NumberedRun> join_blocks(std::span<const StoredNumbers> blocks, std::uint64_t from);

}  // namespace boato
