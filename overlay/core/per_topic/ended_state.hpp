// SPDX-License-Identifier: Apache-2.0
// What the classes in overlay/core/ended remember of one topic.
#pragma once

#include "overlay/core/per_topic/stream_gate.hpp"
#include "overlay/effects/ended.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace boato {

struct EndedState {
  struct Following {
    std::vector<EndedEntry> page;  // These entries are being applied.
    ListPosition page_after = 0;
    PeerId source, ahead;
    ListPosition known_end = 0;
    ListPosition owed_after = 0;  // The entries up to here are older than the subscriptions.
    Time due = never, page_since{}, poll_at{}, fetch_at{};
    Duration poll_interval{};
    std::uint64_t activity = 0;  // of the topic at the last poll
    unsigned turn = 0, unanswered = 0;
  };
  struct Writing {
    std::vector<EndedEntry> offer;  // Each answer removes the entries that it lacks.
    std::set<PeerId> accepted;
    std::uint64_t configuration = 0;
    ListPosition end = 0;
    std::size_t skipped = 0;  // Entries that some replica declines must not hide the others.
    unsigned unanswered = 0;
    Time due = never;
  };
  struct Request {
    LinkInfo from;
    std::vector<std::byte> bytes;
    EventRef body;
  };
  struct Loading {
    std::vector<Request> waiting;
    Time read_from{};        // It is `never` during a read.
    std::size_t loaded = 0;  // since streams were last unloaded
    bool prunes_voter = false;
    ListPosition swept = 0;
  };

  Following following;
  Writing writing;
  Loading loading;
  StreamGate gate;
  std::size_t served_reads = 0;
  Time review_at{};

  [[nodiscard]] Time next_deadline() const {
    return std::min({following.due, writing.due, gate.next_deadline(), review_at});
  }
};

}  // namespace boato
