// SPDX-License-Identifier: Apache-2.0
// Uniform delivery: no event goes on to the queues of order none, FIFO or causal before a majority of the
// topic's replicas holds it. Then whoever hands it out may die at once: the others will have it, too.
//   payload -> on_batch ---> decided? --yes--> queue -> application
//                               | no: held here
//   order channel -> decide() --+--> release()
// A run of the voters' log (numbered_run.hpp) says so of its events. The log takes each stream in its order
// and without a hole, so it says so of all below them as well: one number a stream is all there is to know,
// and a run that was lost is made good by the next one. Where none follows, unsure() names what to ask a
// voter for. Invariants: (1) nothing above what is decided goes on; (2) what is held of a stream is disjoint
// and rising; (3) the budget counts exactly what is held.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/order/fifo.hpp"
#include "overlay/order/hold_budget.hpp"
#include "overlay/order/shelf.hpp"
#include "overlay/stream/stream_set.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace boato {

class UniformGate {
 public:
  // Both outlive this.
  UniformGate(const StreamSet& streams, HoldBudget& budget) : streams_{&streams}, budget_{&budget} {}
  UniformGate(const UniformGate&) = delete;
  UniformGate& operator=(const UniformGate&) = delete;
  ~UniformGate();

  // Of what is new of a batch (Fresh::ranges), that which may go on; the rest is held. Valid until the next
  // call.
  [[nodiscard]] std::span<const SeqRange> on_batch(Time now, const Arrival& arrival,
                                                   std::span<const SeqRange> fresh, Effects& fx);
  // These numbers will not come: f(SeqRange) for those that are not held here. The queues wait for no other.
  template <class F>
  void on_gap(StreamIndex stream, SeqRange range, F&& f) const {
    Seq from = range.first;
    if (stream.raw() < ways_.size()) {
      const Ring<Held>& held = ways_[stream.raw()].held;
      for (std::size_t i = 0; i < held.size() && from <= range.last; ++i) {
        const SeqRange have = held[i].range;
        if (have.last < from) continue;
        if (have.first > range.last) break;
        if (have.first > from) f(SeqRange{from, Seq{have.first.raw() - 1}});
        from = next(have.last);
      }
    }
    if (from <= range.last) f(SeqRange{from, range.last});
  }
  // Nothing up to there is wanted, but for what is held: elsewhere that would have been handed out when it
  // came. Returns where the queues behind begin, therefore.
  [[nodiscard]] Seq start_at(StreamIndex stream, Seq frontier);
  void forget(StreamIndex stream);  // it was closed, or nobody wants it any more

  // A majority holds the stream up to here. Any number of times, in any order.
  void decide(StreamTag stream, Seq upto);
  void follow_others();  // others decide from here on: what was decided and not handed on yet waits for them

  struct Released {
    StreamIndex stream;
    SeqRange range;
    EventRef bytes;  // empty: it could not be held, and nobody here keeps it any more
    std::uint8_t hops = 0;
  };
  // What may go on since the last call, in the order of each stream. The caller clears it, for it holds
  // payload.
  [[nodiscard]] std::vector<Released>& release(const Shelf& shelf);

  // Gives up the first held events: those up to `upto`, and those that came before `arrived_before`. Returns
  // their ranges. Call release() first, so that none of them is decided.
  [[nodiscard]] std::vector<SeqRange> expire(StreamIndex stream, Seq upto, Time arrived_before);

  // When something has waited for so long that its run may be lost, or have passed before this peer came.
  [[nodiscard]] Time next_deadline() const { return ask_at_; }
  // The streams that wait so long now, few at a time; asked ever more seldom while nothing is decided.
  [[nodiscard]] std::span<const StreamTag> unsure(Time now);

  [[nodiscard]] HeldBack held() const;
  // No majority is known to hold this event, which is accounted for.
  [[nodiscard]] bool waits(StreamIndex stream, Seq seq) const {
    return stream.raw() < ways_.size() && ways_[stream.raw()].decided < seq;
  }
  void check_invariants() const;

 private:
  struct Held {
    SeqRange range;
    EventRef bytes;  // empty: left to the shelf
    Time at{};
    Time last_at{};  // The arrival of its last event.
    std::uint8_t hops = 0;
  };
  struct Way {  // what this knows of a stream
    StreamTag tag;
    bool met = false;
    Seq decided;
    Ring<Held> held;
  };
  static std::size_t cost(const Held& item) {
    return item.bytes.empty() ? 0 : item.bytes.size() + sizeof(Held);
  }
  Way& meet(StreamIndex stream);
  void hold(Time now, StreamIndex stream, const Arrival& arrival, SeqRange range, Effects& fx);
  void drop_front(Way& way);
  void settle(StreamIndex stream);
  void remember(StreamTag tag, Seq decided);
  void from_shelf(StreamIndex stream, SeqRange range, const Shelf& shelf);

  const StreamSet* streams_;
  HoldBudget* budget_;
  std::vector<Way> ways_;                         // by stream index
  std::vector<StreamIndex> waiting_;              // those that hold something
  std::vector<StreamIndex> ripe_;                 // those of them of which something may go on
  std::vector<std::pair<StreamTag, Seq>> early_;  // decided of streams that are not known here, oldest first
  std::vector<SeqRange> passed_;                  // scratch
  std::vector<Released> released_;
  std::vector<StreamTag> unsure_;
  Time ask_at_ = never;
  unsigned asked_ = 0;  // times since something was decided
};

}  // namespace boato
