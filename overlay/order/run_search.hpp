// SPDX-License-Identifier: Apache-2.0
// Reads the stored batches of an order channel, and finds where a reader of a sequence number begins in them.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/order/numbered_run.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace boato {

// A stored batch of an order channel.
struct Announcement {
  SeqRange events;
  std::vector<NumberedRun> runs;
  std::uint64_t place = 0;  // in the store's order of arrival
};

// None if the bytes are no batch. Malformed events have no runs.
[[nodiscard]] std::optional<Announcement> parse_announcement(Bytes batch, std::uint64_t place = 0);

// Returns the stored batch with an event of the stream.
using AnnouncementLookup = std::function<std::optional<Announcement>(const StreamSpan& stream, Seq seq)>;

// Answers a wish that seeks a number. One voter announces rising numbers, so each stream is searched by
// halves.
[[nodiscard]] ReadAnswer seek_number(const ReadWish& wish, const AnnouncementLookup& lookup);

}  // namespace boato
