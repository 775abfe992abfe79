// SPDX-License-Identifier: Apache-2.0
// Remembers which events the replicas' answers have shown above a history reader's hole. The holes between
// them can then be judged together. One verdict after another would take several round trips for each hole.
#pragma once

#include "overlay/stream/stream.hpp"

#include <map>
#include <vector>

namespace boato {

class LaterHoles {
 public:
  // A replica has sent these events, or has said that they exist and the reader does not need them.
  void on_seen(StreamTag stream, SeqRange events) {
    if (seen_.size() >= streams_max && !seen_.contains(stream)) return;
    Fresh fresh;
    seen_[stream].account(events, fresh);
  }

  // The first holes between `done` and the last event that was seen, in rising order.
  [[nodiscard]] std::vector<SeqRange> after(StreamTag stream, Seq done) const {
    std::vector<SeqRange> holes;
    const auto seen = seen_.find(stream);
    if (seen == seen_.end() || seen->second.highest() <= done) return holes;
    seen->second.each_hole({next(done), seen->second.highest()}, [&](SeqRange hole) {
      holes.push_back(hole);
      return holes.size() < holes_max;
    });
    return holes;
  }

  // Forgets the events up to `done_of(stream)`, which makes room for later ones.
  template <class DoneOf>
  void forget_passed(const DoneOf& done_of) {
    for (auto seen = seen_.begin(); seen != seen_.end();) {
      seen->second.skip(done_of(seen->first));
      seen = seen->second.complete() ? seen_.erase(seen) : std::next(seen);
    }
  }

 private:
  // These limits bound the inquiries of one reader. It judges any other hole when it gets there.
  static constexpr std::size_t streams_max = 8, holes_max = 32;

  std::map<StreamTag, Stream> seen_;
};

}  // namespace boato
