// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace boato {

// When the holder of the turn gives it away. Whatever it is, the order is the same one: this is about where
// the work is done, and how far an event travels to its number.
enum class Rotation : std::uint8_t {
  by_load,  // to the voter that publishes most, if that is clearly another one
  by_time,  // round all voters while there is work
  sticky,   // never: a fixed sequencer until it fails
};

[[nodiscard]] constexpr std::string_view to_string(Rotation rotation) {
  constexpr std::string_view names[]{"by-load", "by-time", "sticky"};
  return names[static_cast<std::size_t>(rotation)];
}

// A voter of release 0.4.0 or an earlier one remembers so many streams of each publisher.
inline constexpr std::size_t starts_of_earlier_voters = 16;

struct SequencerConfig {
  // The log is on disk: a voter says only what is synced, and remembers it when it starts again.
  bool disk = false;
  Rotation rotation = Rotation::by_load;
  Duration turn_time = std::chrono::milliseconds{10};  // between two looks at who should hold the turn
  std::uint32_t turn_events = 4096;                    // or so many events
  // Work that waits so long for the holder makes a voter doubt it. Links say sooner that a peer has died;
  // this is for one that hangs. Above the longest pause that a busy host makes often.
  Duration suspect_after = std::chrono::milliseconds{200};
  Duration again_after =
      std::chrono::milliseconds{40};  // a question without an answer is asked again; doubles
  Duration again_max = std::chrono::seconds{1};
  Duration stagger = std::chrono::milliseconds{15};  // between candidates, so that one is first
  std::uint64_t window_entries = 4096;               // numbered and not decided; x 80 B
  // For who lacks no more than that, numbering waits a moment: while work goes on its word is always a little
  // late, and it would never get its seat.
  std::uint64_t seat_entries = 256;
  std::uint32_t run_events = 4096;                   // in one entry
  std::size_t page_bytes = std::size_t{32} << 10;    // of entries in one message
  std::uint64_t log_entries = 65536;                 // kept for voters that are behind; x 80 B = 5 MiB
  std::size_t journal_bytes = std::size_t{1} << 20;  // disk: then the log's state stands for what came before
  std::size_t starts_max = starts_of_earlier_voters;  // see OrderLog::limit_starts
  // Replicas refuse the events of further streams. Each takes 150 B.
  std::size_t streams_max = 16384;
  std::size_t disk_streams_max = 131'072;  // It applies on disk, if all voters have wire::flag_indexes.
  // With so many streams, a log on disk keeps half as many entries, and forgets the streams that have ended.
  std::size_t disk_streams_kept = 8192;
};

}  // namespace boato
