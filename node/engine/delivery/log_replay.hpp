// SPDX-License-Identifier: Apache-2.0
// The events of one disk topic that a live subscription must get from the replicas, because the peer no
// longer has them. They form cuts. A cut is a prefix of what the subscription still lacks, so a history
// reader can put it in order, and its size does not depend on the number of events.
#pragma once

#include "node/engine/delivery/backlog.hpp"
#include "overlay/effects/past.hpp"

#include <map>
#include <optional>

namespace boato {

class LogReplay {
 public:
  LogReplay(const FeedTopic& topic, std::shared_ptr<const std::string> name)
      : topic_{topic}, name_{std::move(name)} {}

  // Adds events that follow all earlier ones. Only the log can supply them.
  void add(const MissedEvents& events);
  // The same for events that may still be in the cache when the cuts are read.
  void add_cached(const MissedEvents& events);

  // The reader of the first cut. None: it is not open yet.
  [[nodiscard]] ReaderId reader() const { return reader_; }
  void set_reader(ReaderId reader) { reader_ = reader; }
  [[nodiscard]] const FeedTopic& topic() const { return topic_; }
  // What the first cut still lacks.
  [[nodiscard]] MissingEvents missing() const;

  // The reader has passed a range of a stream, or of the total order if there is no stream. Returns the part
  // that the cut lacked. The range must not leave a hole.
  [[nodiscard]] std::optional<SeqRange> pass(const std::optional<StreamKey>& stream, SeqRange range);
  // The sequence number that the first cut needs next. 0: it is not numbered.
  [[nodiscard]] std::uint64_t next_number() const;
  // No cut is left.
  [[nodiscard]] bool done() const { return cuts_.empty(); }

  // Removes and returns the events of the cuts, and those that follow the cuts.
  [[nodiscard]] std::vector<MissedEvents> take_cuts();
  [[nodiscard]] std::vector<MissedEvents> take_cached() { return cached_.take(topic_.tag); }

 private:
  // A cut has either sequence numbers or streams.
  struct Cut {
    std::optional<SeqRange> numbers;
    std::map<StreamKey, SeqRange> streams;
  };

  void extend_cut(const MissedEvents& events);

  FeedTopic topic_;
  std::shared_ptr<const std::string> name_;
  std::deque<Cut> cuts_;
  Backlog cached_;
  ReaderId reader_{};
};

}  // namespace boato
