// SPDX-License-Identifier: Apache-2.0
// Which predicates took each event of our last batches: a member that asks what was its own is answered from
// here, since to evaluate its predicate on ten seconds of a busy stream costs more than publishing it. Knows
// ids and numbers. Bounded: the newest stay.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/multicast/selective/roster_interests.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace boato {

class Choices {
 public:
  // Batches come in order.
  void add(Seq first, std::uint64_t revision, const RosterInterests::Takers& takers) {
    batches_.push_back({first, revision, begin_ + words_.size(), takers.ends.size()});
    std::uint32_t from = 0;
    for (const std::uint32_t end : takers.ends) {
      words_.push_back(end - from);
      for (; from < end; ++from) words_.push_back(takers.ids[from].raw());
    }
    while (batches_.size() > 1 && (words_.size() > words_max || batches_.size() > batches_max)) {
      const auto gone = static_cast<std::size_t>(batches_[1].begin - begin_);
      words_.drop_front(gone);
      begin_ += gone;
      batches_.pop_front();
    }
  }

  // The runs of the batch's events that the member takes go to `out`, which is not cleared. False: that is
  // not known by its present interest.
  [[nodiscard]] bool wanted(const RosterInterests& interests, std::uint64_t place, Seq first,
                            std::vector<SeqRange>& out) const {
    std::size_t lo = 0, hi = batches_.size();
    while (lo < hi) {
      const std::size_t middle = (lo + hi) / 2;
      if (batches_[middle].first < first)
        lo = middle + 1;
      else
        hi = middle;
    }
    if (lo == batches_.size() || batches_[lo].first != first) return false;
    const Batch& batch = batches_[lo];
    const auto interest = interests.interest_since(place, batch.revision);
    if (!interest) return false;
    const Seq last{first.raw() + batch.events - 1};
    if (*interest == RosterInterests::everything) return out.push_back({first, last}), true;
    const std::size_t before = out.size();
    auto at = static_cast<std::size_t>(batch.begin - begin_);
    for (Seq seq = first; seq <= last; seq = next(seq)) {
      const std::size_t end = at + 1 + words_[at];
      bool takes = false;
      for (++at; at < end; ++at) takes = takes || words_[at] == interest->raw();
      if (takes && out.size() > before && next(out.back().last) == seq)
        out.back().last = seq;
      else if (takes)
        out.push_back({seq, seq});
    }
    return true;
  }

 private:
  static constexpr std::size_t words_max = std::size_t{1} << 20, batches_max = 65536;  // x 4 B, x 32 B
  struct Batch {
    Seq first;
    std::uint64_t revision = 0;  // of the roster, then
    std::uint64_t begin = 0;     // among all words there ever were
    std::size_t events = 0;
  };
  Ring<Batch> batches_;
  Ring<std::uint32_t> words_;  // of each event, how many took it, and which
  std::uint64_t begin_ = 0;
};

}  // namespace boato
