// SPDX-License-Identifier: Apache-2.0
// Causal delivery: FIFO, and no event before those that it comes after (wire/causes.hpp). A batch with a
// cause that is not handed out here yet sets a limit to its stream; the limit is lifted when the last cause
// has had its turn. A cause has had its turn when it was handed out, was stated as a gap, or lies before our
// start.
//   unreliable: nothing waits longer than gap_wait; what is missing then is stated as lost, and dropped if it
//               comes after all
//   reliable:   repair brings the cause or states it as lost. The owner is asked about a cause that repair
//               knows nothing of. Causes in a circle are forged, and are ignored
// Source: nearest causes, Prakash, Raynal and Singhal 1997. Knows streams and numbers, not who sent them.
// Invariants: (1) a stream's limit is the lowest first number of its batches that wait; (2) each waiting
// batch stands in one list: of its cause's stream, or of those whose cause's stream is not known here.
#pragma once

#include "overlay/order/fifo.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/causes.hpp"

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

namespace boato {

class CausalOrder {
 public:
  // `streams` are those that are numbered here, and outlive this, like the budget.
  CausalOrder(const FifoConfig& config, const Outlet& outlet, const StreamSet& streams, HoldBudget& budget)
      : config_{config}, reliable_{outlet.reliable}, streams_{&streams}, fifo_{config, outlet, budget} {}

  // As FifoOrder's.
  bool on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);
  void on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason, Effects& fx);
  // Call it before the gap for a filtered event. Later events still come after its causes.
  void on_filtered(Time now, StreamIndex stream, Seq event, Bytes causes, Effects& fx);
  // Calls f(StreamTag, Seq) for the causes that hold up a stream, if any event is held.
  template <class F>
  void each_awaited(F&& f) const {
    if (!fifo_.holds_events()) return;
    for (const Owed& owed : owed_) f(ways_[owed.stream.raw()].tag, owed.upto);
    for (const Way& way : ways_)
      if (!way.batches.empty())
        for (const wire::Cause& cause : waits_[way.batches.front()].causes) f(cause.stream, cause.seq);
  }
  void start_at(StreamIndex stream, Seq frontier, Effects& fx);
  // The stream began before the start positions came, so its events up to its position are not skipped. Call
  // it before start_at() for the other streams.
  void owe(StreamIndex stream, Seq upto, Effects& fx);
  void forget(StreamIndex stream);
  // These had their turn while the topic was open here before.
  void had(std::span<const wire::Cause> causes);
  [[nodiscard]] bool spilled() const { return fifo_.spilled(); }
  template <class F>
  void each_spilled(F&& f) const {
    fifo_.each_spilled(f);
  }
  void on_refill(const Arrival& arrival, SeqRange range, Effects& fx);
  // Stops waiting for the causes that `is_lost` names. Call it before on_deadline().
  void forgo_lost(Time now, const std::function<bool(const wire::Cause&)>& is_lost, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(fifo_.next_deadline(), deadline_); }
  [[nodiscard]] HeldBack held() const;
  // The first event of the stream that waits for a cause, or FifoOrder::unlimited.
  [[nodiscard]] Seq first_waiting(StreamIndex stream) const { return fifo_.limit_of(stream); }
  void explain(std::vector<Waiting>& out, std::optional<StreamIndex> only = {}) const;
  [[nodiscard]] bool waits(StreamIndex stream, Seq seq) const { return fifo_.waits(stream, seq); }
  void check_invariants() const;

 private:
  using WaitId = std::uint32_t;
  struct Wait {  // a batch whose causes have not all had their turn
    StreamIndex stream;
    Seq first;
    Time since{};
    std::vector<wire::Cause> causes;  // left; the last is the one it waits for. None: not in use
  };
  struct Way {  // what this knows of a stream
    StreamTag tag;
    bool met = false;
    std::vector<WaitId> batches;  // of it, that wait, by their first numbers
    std::vector<WaitId> awaited;  // of others, that wait for it
  };
  struct Over {
    wire::Cause cause;
    bool lost = false;  // given up before a batch of the stream came: to be stated then
  };
  struct Loss {
    StreamIndex stream;
    StreamKey key;
    SeqRange range;
    std::optional<GapReason> reason;  // none: a start position skips the events without a gap
  };
  struct Owed {
    StreamIndex stream;
    Seq upto;
  };
  static constexpr std::size_t over_max = 256;

  Way& way_of(StreamIndex stream);
  void meet(StreamIndex stream, Effects& fx);
  void await(Time now, StreamIndex stream, Seq first, Bytes causes, Effects& fx);
  [[nodiscard]] bool had_turn(const wire::Cause& cause) const;
  [[nodiscard]] std::vector<WaitId>& list_of(const wire::Cause& cause);
  void unlist(WaitId id);
  bool look_for_cause(WaitId id);
  void retire(StreamIndex stream, Seq below, Effects& fx);
  void retire(StreamIndex stream, Effects& fx) { retire(stream, fifo_.next_of(stream), fx); }
  void add_loss(StreamIndex stream, const StreamKey& key, SeqRange range, std::optional<GapReason> reason,
                Effects& fx);
  void end(WaitId id, Effects& fx);
  void moved(StreamIndex stream, Effects& fx);
  [[nodiscard]] bool is_reached(const Loss& loss) const {
    return loss.range.first <= fifo_.next_of(loss.stream);
  }
  // The stream that lacks the event for which this one waits, directly or through causes.
  [[nodiscard]] std::optional<StreamIndex> blocker_of(StreamIndex stream) const;
  [[nodiscard]] std::vector<Loss>::iterator next_loss();
  // False: no stream may pass a loss now.
  bool pass_loss(Effects& fx);
  void settle(Effects& fx);
  [[nodiscard]] bool is_in_circle(WaitId id) const;
  void lose(const wire::Cause& cause, Effects& fx);
  void remember(const Over& over);

  FifoConfig config_;
  bool reliable_;
  const StreamSet* streams_;
  FifoOrder fifo_;
  std::vector<Way> ways_;    // by stream index
  std::vector<Wait> waits_;  // reused, with their memory
  std::vector<WaitId> free_;
  std::vector<WaitId> strange_;       // whose cause's stream is not known here
  std::vector<WaitId> again_;         // whose cause has had its turn: look for the next
  std::vector<StreamIndex> moved_;    // whoever waits for them has to be looked at
  std::vector<Over> over_;            // of streams that are not here (any more)
  std::vector<wire::Cause> forgone_;  // the newest causes that no peer had
  std::vector<Loss> losses_;          // that their streams have not passed yet
  std::vector<Owed> owed_;            // until the stream has passed its position
  Time deadline_ = never;
};

}  // namespace boato
