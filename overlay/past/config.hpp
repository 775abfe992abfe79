// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/stream/stream.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>

namespace boato {

// Asks the topic's LossJudge up to which number the events are lost. 0: they may still come.
using LostUpto = std::function<Seq(Time now, StreamTag stream, SeqRange events)>;

struct ReadBudget;

struct PastConfig {
  // The reader. A question that is not answered is asked again, of another replica.
  Duration again_after = std::chrono::seconds{1};
  // So long a hole may stand before it is asked for: most are filled by the copy that is on its way.
  Duration hole_wait = std::chrono::milliseconds{150};
  // A reader asks the LossJudge about events that no replica has supplied for this time. Until then, a member
  // may still send them to the replicas.
  Duration give_up_after = std::chrono::seconds{60};
  // After this time, a reader widens its search to distant replicas or to the LossJudge.
  Duration unsure_after = std::chrono::seconds{5};
  std::size_t spans_max = 64;                       // asked for in one question
  std::size_t cached_bytes = std::size_t{1} << 20;  // taken from the own cache at a time
  // Early batches of a causal history, within the ReadBudget. It has room for the largest answer.
  std::size_t reorder_bytes = std::size_t{16} << 20;
  std::size_t streams_max = 1'048'576;  // x 290 B
  std::size_t readers_max = 2048;       // of one topic at one peer
  // Of a total order: numbers that are known before their payload is here (x 48 B), and how many runs of them
  // are looked at for one question.
  std::size_t runs_max = 65'536;
  std::size_t runs_asked = 1024;
  std::uint64_t index_lag_least =
      2048;                      // A reader that is fewer numbers behind reads only the order channel.
  ReadBudget* budget = nullptr;  // Null: the readers have no common limit.
  // The replica's side.
  std::size_t reads_max = 64;  // that wait for the store, of one topic
  // A link's repair queue drops what does not fit. A replica therefore reads a page only behind a short
  // backlog, and leaves room for the batch or stored row that crosses the page's limit.
  std::size_t page_backlog_max = std::size_t{256} << 10;
  std::size_t page_bytes_max = std::size_t{384} << 10;
  // Lowers both limits for a queue that is smaller than the default one. A page has at least one byte,
  // because a read of none would return no batch.
  void fit_pages_to(std::size_t repair_queue_bytes) {
    page_backlog_max = std::min(page_backlog_max, repair_queue_bytes / 4);
    page_bytes_max = std::min(page_bytes_max, repair_queue_bytes / 8 * 3 + 1);
  }

  // Cursors.
  Duration save_every = std::chrono::seconds{1};
  std::uint64_t save_events = 1000;  // ... or after so many
  std::size_t cursors_max = 1024;    // of one topic
  // A cursor that nobody has used for so long while its replica ran is dormant; who has it says so each
  // day.
  Duration cursor_life = std::chrono::hours{24 * 7};
  Duration refresh_every = std::chrono::hours{24};
  // Some replica has a cursor as another one's, and no quorum does: that one has died on its way after so
  // long.
  Duration retake_after = std::chrono::seconds{5};
  // What cursors have not passed is told to the store that keeps it for them, this long after they moved.
  Duration hold_every = std::chrono::seconds{1};
};

}  // namespace boato
