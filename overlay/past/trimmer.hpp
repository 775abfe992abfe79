// SPDX-License-Identifier: Apache-2.0
// Finds what one replica of a topic with checkpoints may delete. The stores know no sequence numbers. So when
// the floor rises, the trimmer reads the replica's own order channel up to the floor, and derives a floor for
// each stream of the topic and of the channel. The work is proportional to what is deleted.
#pragma once

#include "overlay/order/run_search.hpp"
#include "overlay/stream/kept_streams.hpp"

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

class Trimmer {
 public:
  static constexpr ReaderId reader{0xfffffffc};  // marks its reads

  struct Replica {
    const KeptStreams& events;
    const KeptStreams& channel;
    bool caught_up = false;
    std::function<bool(const PeerId&)> was_voter;
    std::function<Seq(const StreamKey&)> committed;  // the last event of a stream that has a number
  };
  using Floors = std::vector<std::pair<StreamKey, Seq>>;
  struct Step {
    Floors events, channel;
    std::optional<StreamSpan> read;  // of the channel; on_read() takes the answer
  };

  [[nodiscard]] const LogFloor& floor() const { return floor_; }
  // Takes a committed checkpoint. The floor never falls within a generation.
  void raise(Time now, LogFloor floor);
  // True once after each change of floor().
  [[nodiscard]] bool take_change() { return std::exchange(changed_, false); }
  // The floor belongs to an earlier generation, whose numbers may be assigned again.
  void suspend() { due_ = never; }

  void on_read(Time now, const StreamSpan& span, const ReadAnswer& answer);
  [[nodiscard]] Time next_deadline() const { return due_; }
  [[nodiscard]] Step advance(Time now, const Replica& replica);

 private:
  // One scan of the channel.
  struct Pass {
    LogFloor floor;
    std::vector<StreamSpan> unread{};
    bool reading = false;
    bool blocked = false;  // the current stream has reached a batch that stays
    bool complete = true;  // no read has failed
    bool reached = false;  // it has seen the number at the floor
    // Numbers of an earlier generation may be void, and their events may have higher numbers now. If the
    // channel has any, a second scan reads all of it and notes the first retained event of each stream.
    bool has_earlier = false, thorough = false;
    std::map<StreamTag, Seq> earlier{}, retained{};
  };
  void begin_pass(const Replica& replica, bool thorough);
  void end_pass(Time now, const Replica& replica);
  [[nodiscard]] bool scan(const Announcement& batch);

  LogFloor floor_;
  std::optional<Pass> pass_;
  std::map<StreamTag, Seq> released_;  // until the replica has stored and deleted these events
  Floors channel_floors_;
  unsigned passes_left_ = 0;
  bool changed_ = false;
  Time due_ = never;
};

}  // namespace boato
