// SPDX-License-Identifier: Apache-2.0
// Fetches the events of a history reader, with one request at a time. It scans the log of one replica in
// arrival order, and requests holes by stream from any replica. Holes go first.
#pragma once

#include "overlay/past/answer_match.hpp"
#include "overlay/past/answer_timer.hpp"
#include "overlay/past/expiry_claims.hpp"
#include "overlay/past/later_holes.hpp"
#include "overlay/past/reader_output.hpp"
#include "overlay/past/replica_picker.hpp"
#include "overlay/past/spans.hpp"

#include <optional>

namespace boato {

class PageFetcher {
 public:
  PageFetcher(ReaderState& reader, ReadPositions& positions, ReplicaPicker& replicas, ReaderOutput& output)
      : reader_{reader},
        positions_{positions},
        replicas_{replicas},
        output_{output},
        window_{reader.config.budget},
        timer_{2 * reader.config.again_after} {}

  // Only the first call for a replica set counts.
  void begin_scan(LinkId replica, std::uint64_t offset);
  void end_scan(Time now);
  void request(Time now, Effects& fx);
  // Reports the holes that the LossJudge declares lost.
  void skip_lost(Time now, Effects& fx);

  // Call it for each part of an answer, before the other handlers.
  void on_part(Time now, LinkId from, const wire::PastGive& part, bool is_empty);
  // The events have expired, or do not match the predicate.
  void on_omitted(Time now, const StreamSpan& span, bool is_filtered, Effects& fx);
  // The replica has started after these events.
  void on_late_start(Time now, const PeerId& replica, const StreamSpan& span, Effects& fx);
  void on_batch(Time now, LinkId from, const wire::BatchView& batch, const EventRef& bytes, Effects& fx);
  void on_answer_end(Time now, const LinkInfo& from, const wire::PastGive& last, Effects& fx);

  void on_link_down(Time now, LinkId link);
  void on_replicas_changed(Time now);
  void on_backpressure() { window_.on_backpressure(); }
  void release_unused_budget() {
    if (!request_) window_.on_end();
  }

 private:
  struct Request {
    LinkId link;
    Time timeout_at;
    Time retry_at;  // The requested positions have this as their `request_at`.
    bool is_scan = false;
    bool is_answer_empty = true;
  };

  void add_due_holes(Time now, Time retry_at, SpanWriter& spans);
  void note_later_events(ReadPosition& position, SeqRange events);
  // Asks the LossJudge about all holes that answers have shown. Returns its verdict on the first one, or 0.
  [[nodiscard]] Seq judge_known_holes(Time now, const ReadPosition& position);
  // Returns the LossJudge's verdict on the position's hole, or 0. It asks only after a wait.
  [[nodiscard]] Seq judge_hole(Time now, const ReadPosition& position, bool is_absent_everywhere);
  void expire(Time now, ReadPosition& position, Seq upto, Effects& fx);
  [[nodiscard]] bool may_be_repeat(const wire::PastGive& last);
  [[nodiscard]] bool is_receiving() const {
    return request_ && is_answer_arriving(reader_.links, request_->link);
  }

  ReaderState& reader_;
  ReadPositions& positions_;
  ReplicaPicker& replicas_;
  ReaderOutput& output_;
  ReadWindow window_;
  AnswerTimer timer_;
  AnswerMatch match_;
  LaterHoles later_holes_;
  ExpiryClaims claims_{reader_.set, reader_.links, reader_.self.id};
  std::optional<Request> request_;
  std::optional<LinkId> scanned_;
  std::uint64_t scan_offset_ = 0;  // 0: no scan runs.
  Time asks_all_until_{};          // A near replica has failed, so the distant ones take their turns too.
  unsigned timeouts_ = 0;          // Counted since the last answer.
};

}  // namespace boato
