// SPDX-License-Identifier: Apache-2.0
// How far the events of a durable subscription were handed out, and how far they count as taken, which is
// what its cursor says: by stream, or by number where there is a total order. Costs per stream, not per
// event; with numbers also per run of events that was handed out and is not taken yet. Guarded by its owner.
#pragma once

#include <boato/types.hpp>

#include "overlay/effects/past.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace boato {

class TakenBook {
 public:
  // Events in a row of one stream.
  struct Run {
    EventId last;
    std::uint64_t count = 0;
    std::uint64_t number = 0;      // of the last, in a total order; 0: there is none
    std::uint64_t generation = 0;  // of that number; 0: that of the run before
  };
  // It is about to be handed out: who takes one of them may name it.
  void open(const Run& run) {
    if (run.number == 0 || run.count == 0) return;
    generation_ = std::max(generation_, run.generation);
    if (runs_.empty() || place_of(runs_.back()) < place_of(run)) runs_.push_back(run);
  }
  void hand(const Run& run) {
    open(run);
    Marks& marks = marks_of(run);
    marks.handed = std::max(marks.handed, run.number > 0 ? run.number : run.last.seq);
  }
  // Everything that was handed out is taken; or this; or one stream, up to an event, and in a total order all
  // before it.
  void take_all() {
    for (auto& [stream, marks] : streams_) raise(marks, marks.handed);
    if (!runs_.empty()) forget({generation_, streams_[{{}, generation_}].taken});
  }
  void take(const Run& run) {
    raise(marks_of(run), run.number > 0 ? run.number : run.last.seq);
    if (run.number > 0) forget(place_of(run));
  }
  void take(const EventId& upto) {
    const auto run = std::ranges::find_if(runs_, [&](const Run& r) {
      return r.last.publisher == upto.publisher && r.last.incarnation == upto.incarnation &&
             r.last.seq >= upto.seq && r.last.seq - upto.seq < r.count;
    });
    if (run != runs_.end())
      take(Run{upto, 0, run->number - (run->last.seq - upto.seq), run->generation});
    else if (!streams_.contains({{}, generation_}))  // by number: it was taken before
      take(Run{upto});
  }

  // What was taken since the last call. Numbers are a stream without a publisher, whose incarnation is their
  // generation.
  [[nodiscard]] std::vector<StreamSpan> news() {
    std::vector<StreamSpan> news;
    if (!std::exchange(changed_, false)) return news;
    for (auto& [stream, marks] : streams_)
      if (marks.taken > marks.told)
        news.push_back({stream.first, Incarnation{stream.second}, Seq{std::exchange(marks.told, marks.taken)},
                        Seq{marks.taken}});
    return news;
  }
  // Everything that was handed out has been in the news.
  [[nodiscard]] bool is_all_told() const {
    return !changed_ && std::ranges::all_of(streams_, [](const auto& entry) {
      return entry.second.handed <= entry.second.told;
    });
  }

 private:
  struct Marks {
    std::uint64_t handed = 0, taken = 0, told = 0;
  };
  using Place = std::pair<std::uint64_t, std::uint64_t>;  // a generation and a number
  [[nodiscard]] Place place_of(const Run& run) const {
    return {run.generation > 0 ? run.generation : generation_, run.number};
  }
  Marks& marks_of(const Run& run) {
    return run.number > 0 ? streams_[{{}, place_of(run).first}]
                          : streams_[{run.last.publisher, run.last.incarnation}];
  }
  void forget(Place upto) {
    while (!runs_.empty() && place_of(runs_.front()) <= upto) runs_.pop_front();
  }
  void raise(Marks& marks, std::uint64_t upto) {
    if (upto <= marks.taken) return;
    marks.taken = upto;
    changed_ = true;
  }
  std::map<std::pair<PeerId, std::uint64_t>, Marks> streams_;
  std::deque<Run> runs_;          // of a total order: handed out, not taken; by number
  std::uint64_t generation_ = 0;  // the newest
  bool changed_ = false;
};

}  // namespace boato
