// SPDX-License-Identifier: Apache-2.0
// How far a history reader has read each stream, and which events it must request.
#pragma once

#include "overlay/past/read_ahead.hpp"
#include "overlay/past/reader_state.hpp"
#include "overlay/stream/stream_set.hpp"

#include <bitset>
#include <map>
#include <optional>
#include <vector>

namespace boato {

// Invariant: start <= done <= wanted <= known. The events from `done` to `wanted` are the stream's hole.
struct ReadPosition {
  StreamKey key;
  StreamTag tag;
  Seq start;        // The reader began after this event.
  Seq done;         // It has delivered the events up to here, or reported them as gaps.
  Seq wanted;       // It requests the events up to here.
  Seq known;        // The events up to here exist.
  Seq history_end;  // The reader is not live before it has reached this event.
  Seq after_hole;   // The lowest event that was seen above the hole, or 0.
  Seq searched;     // Holes up to here are as old as one that was lost.
  Seq first_lost;   // The first event that the reader of an order channel has skipped as lost, or 0.
  Seq retried;      // It has searched twice for the lost events up to here.
  Time missing_since = never;
  Time request_at = never;
  std::bitset<wire::voters_max> absent_at;  // These replicas have answered past_absent for the hole.
  bool was_withheld = false;                // A replica has answered without the first event of the hole.
  bool was_passed_over = false;             // A replica has sent later events instead.
  std::optional<wire::Cause> awaited;       // The next event waits for this cause.
  Time awaited_since{};
  ReadAhead ahead;

  [[nodiscard]] bool has_hole() const { return wanted > done; }
  [[nodiscard]] bool needs_events() const { return has_hole() && !awaited; }
  [[nodiscard]] bool is_behind() const { return done < history_end; }
  void note_later_event(Seq event) {
    if (after_hole == Seq{} || event < after_hole) after_hole = event;
  }
};

class ReadPositions {
 public:
  explicit ReadPositions(ReaderState& reader) : reader_{reader} {}

  // `streams` are those of the topic. One that has no position is unlisted until a replica names it.
  void begin(Time now, const StreamSet& streams);
  [[nodiscard]] bool is_unlisted(StreamTag stream) const { return unlisted_.contains(stream); }
  // A reader from now on wants none of their known events.
  [[nodiscard]] bool wants_unlisted() const { return !unlisted_.empty() && !reader_.starts_now(); }
  // Adds the unlisted streams whose publishers are known.
  void add_unlisted(Time now);
  // Forgets the unlisted streams that are lost, and returns their number.
  [[nodiscard]] std::size_t forget_unlisted(Time now);

  [[nodiscard]] ReadPosition* find(const StreamKey& key);
  [[nodiscard]] ReadPosition* find(StreamTag tag);
  // Null: there is no room for another stream.
  ReadPosition* add(Time now, const StreamKey& key, Seq start = {});
  [[nodiscard]] std::map<StreamKey, ReadPosition>& all() { return positions_; }
  // The first positions with a hole, up to a few requests' worth of those that are due. This bounds a step.
  [[nodiscard]] std::vector<ReadPosition*> next_holes(Time now) const;
  [[nodiscard]] bool is_behind() const { return behind_ > 0; }
  [[nodiscard]] Seq clamp(const ReadPosition& position, Seq upto) const {
    return reader_.is_bounded ? std::min(upto, position.history_end) : upto;
  }
  [[nodiscard]] Seq hole_end(const ReadPosition& position) const;

  void extend_history(ReadPosition& position, Seq upto);
  // The reader may become live without the rest of this stream, in which it must be behind.
  void end_history(ReadPosition& position);
  // The events exist. They are requested unless requests are deferred.
  void learn(Time now, ReadPosition& position, Seq upto);
  void request(Time now, ReadPosition& position, Seq upto, Duration delay = {});
  void advance(Time now, ReadPosition& position, Seq upto);
  // Goes back to the first lost event of each stream, once for each loss.
  void retry_lost(Time now);
  // A scan of a replica's log will bring the known events.
  void defer_requests() { defers_requests_ = true; }
  void resume_requests(Time now);
  void restart_waits(Time now);

  void check_invariants() const;

 private:
  struct Unlisted {
    Seq upto;
    std::optional<StreamKey> key;
  };

  void take_unlisted(Time now, ReadPosition& position);

  ReaderState& reader_;
  std::map<StreamKey, ReadPosition> positions_;
  std::map<StreamKey, ReadPosition*> with_hole_;
  std::map<StreamTag, ReadPosition*> by_tag_;
  std::map<StreamTag, Unlisted> unlisted_;
  std::size_t behind_ = 0;
  bool defers_requests_ = false;
};

}  // namespace boato
