// SPDX-License-Identifier: Apache-2.0
// Delivery by number: event n is handed out when its number is known, its payload is here, and every lower
// number was handed out or told as a gap. Numbers come from the order channel (numbered_run.hpp), payload
// from the topic's own streams, each in any order and as often as it likes. What has no number yet waits;
// what a stream's next number passes over never gets one, or had it before this member began. Nor does what
// the channel says is refused: that is let go when its place in the order comes.
//   payload -> on_batch --> held by stream --+
//                                            +--> next number --> application
//   numbers -> on_run ---> runs by number ---+
// Invariants: (1) numbers of one generation go out rising, each at most once, and behind begin() none is left
// out without a word, but those of earlier events that precede the first delivery;
// (2) events of one stream go out in their order; (3) runs are disjoint, rising and not below `next`.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/order/config.hpp"
#include "overlay/order/fifo.hpp"
#include "overlay/order/hold_budget.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/order/outlet.hpp"
#include "overlay/order/shelf.hpp"
#include "overlay/stream/stream_set.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

class TotalOrder {
 public:
  // `streams` are the topic's, and outlive this.
  TotalOrder(const TotalConfig& config, const Outlet& outlet, HoldBudget& budget, const StreamSet& streams)
      : config_{config}, outlet_{outlet}, budget_{&budget}, streams_{&streams} {}
  TotalOrder(TotalOrder&& other) noexcept = default;
  TotalOrder& operator=(TotalOrder&&) = delete;
  ~TotalOrder();

  // Call drain() after any of the following.
  // --- payload; as FifoOrder. False: some is left to the cache.
  bool on_batch(const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx);
  void on_gap(StreamIndex stream, SeqRange range, GapReason reason);
  void start_at(StreamIndex stream, Seq frontier);
  void forget(StreamIndex stream);
  // The filter has changed, so the events that it had left out and that have no turn yet are recalled.
  void forget_filtered();
  // An event, or a long row of numbers, waits for its turn.
  [[nodiscard]] bool is_pressed() const { return batches_ > 0 || runs_.size() > config_.runs_max / 64; }

  // What is due and has left the cache, after drain(): to be asked for now. Whoever gets some of it back puts
  // it there and says so; what `lost_upto` names is given up, and drain() is due once more.
  [[nodiscard]] std::optional<std::pair<StreamIndex, SeqRange>> recalls(Time now);
  [[nodiscard]] std::optional<StreamIndex> recalled() const {
    return recall_ ? std::optional{recall_->stream} : std::nullopt;
  }
  [[nodiscard]] bool was_recalled(StreamIndex stream, Seq seq) const {
    return stream.raw() < queues_.size() && seq <= queues_[stream.raw()].recalled;
  }
  void on_recalled(Time now, SeqRange came);
  [[nodiscard]] bool gives_up(Time now, const std::function<Seq(StreamTag, SeqRange)>& lost_upto);

  // --- numbers
  // The application takes events from this number on, of the log of this generation (0: of whichever comes
  // first): one that was founded later begins anew.
  void begin(std::uint64_t number, std::uint64_t generation = 0);
  // The subscription is for new events only. If it sees no number for a while, number 1 is still to come.
  void note_subscribed(Time now) { subscribed_at_ = now; }
  // The voters that ran at the wall time `since_us` can create no log above this generation. If the first log
  // that this member hears of is later, it may have missed a whole log, and gets a gap with a period.
  void expect_log(std::uint64_t generation_max, std::uint64_t since_us);
  [[nodiscard]] bool begun() const { return next_ != 0; }
  // The highest number that begin() has left out.
  [[nodiscard]] std::uint64_t skipped() const { return begun() ? std::min(begun_at_, next_) - 1 : 0; }
  void end();            // it takes none any more
  void follow_others();  // end(), and other voters number from here on: their log may be an older one
  // Any number of times, in any order.
  void on_run(NumberedRun run, Effects& fx);

  // Numbers up to this one were announced. If no run names them, they become a gap like any other hole.
  void on_newest(std::uint64_t generation, std::uint64_t number);
  // A voter has this generation, of which no number has come yet.
  void report_new_log(std::uint64_t generation, Effects& fx);
  // The order channel has given up on some announcements. They may have been the newest ones, or the first
  // ones of a new log, so a voter must be asked until it answers.
  void note_lost_announcements(Time now) { voter_query_ = VoterQuery{now, config_.ask_voter_after}; }
  // Whether that request is due. Call it before on_deadline(), which plans the next one. The request waits
  // during a hole, because the answer of a voter that is still refilling would count as evidence for it.
  [[nodiscard]] bool asks_voter(Time now) const {
    return voter_query_ && voter_query_->at <= now && !has_hole();
  }
  void on_voter_linked(Time now) {
    if (voter_query_) voter_query_->at = now;
  }
  // True once after numbers of a new log may have been skipped. No gap by number can name them, because the
  // announcements do not say where a log begins.
  [[nodiscard]] bool take_missed_log_start() { return std::exchange(missed_log_start_, false); }
  // Hands out what may go.
  void drain(Time now, const Shelf& shelf, Effects& fx);

  // f(StreamTag, Seq upto) for events whose number is known and whose payload is not here: so many runs are
  // looked at.
  template <class F>
  void each_missing(F&& f) const {
    constexpr std::size_t looked_at = 64;
    for (std::size_t i = 0; i < runs_.size() && i < looked_at; ++i) {
      const auto index = streams_->find(runs_[i].stream);
      if (!index || !(*streams_)[*index].accounted(SeqRange{runs_[i].first, runs_[i].last()}))
        f(runs_[i].stream, runs_[i].last());
    }
  }

  // on_deadline() would pass the missing numbers. The owner calls extend_hole() first, unless it has evidence
  // that no announcement names them.
  [[nodiscard]] bool hole_is_due(Time now) const { return hole_at_ <= now; }
  [[nodiscard]] bool has_hole() const { return hole_at_ != never; }
  void extend_hole(Time now) { hole_at_ = now + std::chrono::milliseconds{250}; }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const {
    return std::min({ask_at_, hole_at_, recall_ && recall_->awaited ? recall_->ask_at : never,
                     voter_query_ ? voter_query_->at : never});
  }
  [[nodiscard]] bool asks(Time now) const { return ask_at_ <= now; }  // before on_deadline: see each_missing

  [[nodiscard]] HeldBack held() const;
  void explain(std::vector<Waiting>& out, std::optional<StreamIndex> only = {}) const;
  [[nodiscard]] bool waits(StreamIndex stream, Seq seq) const {
    return stream.raw() < queues_.size() && queues_[stream.raw()].passed() < seq;
  }
  [[nodiscard]] bool had_turn(StreamIndex stream, Seq seq) const {
    return stream.raw() >= queues_.size() || seq <= queues_[stream.raw()].done;
  }
  [[nodiscard]] std::uint64_t next_number() const { return next_; }
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  // Why the next number waits: "" (it does not), "number" (no record has named it) or "payload".
  [[nodiscard]] std::string_view waits_for() const;
  void check_invariants() const;

 private:
  struct Held {
    SeqRange range;
    Seq batch_first;
    EventRef bytes;  // empty: it will not come
    GapReason reason{};
    std::uint8_t hops = 0;
  };
  struct Queue {
    Seq done;         // nothing up to here is handed out any more
    Seq nowhere;      // what has left the cache up to here is not to be had again
    Seq doubted;      // Events up to here counted as lost before they had numbers.
    Ring<Held> held;  // by rising number; disjoint
    bool listed = false;
    bool is_new = true;
    // Events up to here were published before this member began. One that gets its number later is still
    // owed.
    Seq before;
    Seq recalled;  // the highest number that a recall has asked for
    [[nodiscard]] Seq passed() const { return std::max(done, before); }
  };
  struct Recall {
    StreamIndex stream;
    SeqRange range;
    Time ask_at{};
    unsigned tries = 0;
    bool awaited = false;  // the next number needs it
  };
  // The voters' log was founded anew, and nothing of the new one has gone out yet. Its numbers may go on from
  // the old one's, so what is known of that is kept aside until this is clear.
  struct OldLog {
    std::uint64_t generation = 0;
    std::uint64_t due = 0;   // the number that was
    Ring<NumberedRun> runs;  // by number
    unsigned waits = 0;
    // This log has continued that of `earlier_generation`, whose numbers end below `begins`.
    std::uint64_t earlier_generation = 0, begins = 0;

    [[nodiscard]] bool includes(const NumberedRun& run) const;
    // Appends the runs of the next log, if they begin exactly where this one ends.
    void continue_with(std::uint64_t next_generation, const Ring<NumberedRun>& next_runs);
  };
  struct ExpectedLog {
    std::uint64_t generation_max = 0;
    std::uint64_t since_us = 0;
  };
  struct VoterQuery {
    Time at;
    Duration repeat_after;
  };
  static std::size_t cost(const Held& item) {
    return item.bytes.empty() ? 0 : item.bytes.size() + sizeof(Held);
  }
  Queue& queue_of(StreamIndex stream);
  void insert(StreamIndex stream, Held item);
  bool recall(StreamIndex stream, Seq first);
  void drop_front(Queue& q);
  bool serve(NumberedRun& run, StreamIndex stream, const Shelf& shelf, Effects& fx);
  bool serve_cached(NumberedRun& run, StreamIndex stream, const Shelf& shelf, Effects& fx);
  void hand_out(StreamIndex stream, const NumberedRun& run, std::uint32_t count, const Held& item,
                Effects& fx);
  void tell_gap(std::uint64_t number, std::uint64_t count, GapReason reason, Effects& fx,
                std::uint64_t generation = 0) const;
  void advance(NumberedRun& run, std::uint64_t count);
  void let_go_refused();
  void begin_new_log(std::uint64_t generation, Effects& fx);
  void notify_renumbered(std::uint64_t generation, Effects& fx);
  void go_on_from_old_log();
  void check_first_log(std::uint64_t generation, Effects& fx);
  void plan(Time now);
  [[nodiscard]] std::uint64_t first_known() const {
    return runs_.empty() ? newest_ + 1 : runs_.front().number;
  }

  TotalConfig config_;
  Outlet outlet_;
  HoldBudget* budget_;
  const StreamSet* streams_;
  std::vector<Queue> queues_;  // by stream index
  // How far the newest retired streams were delivered. A new log may number their events again.
  std::vector<std::pair<StreamTag, Seq>> retired_;
  std::vector<StreamIndex> waiting_;  // those that hold something
  Ring<NumberedRun> runs_;            // by number
  std::vector<NumberedRun> refused_;  // those whose place has not come, or whose stream is not known here
  std::uint64_t next_ = 0;            // the number that is due; 0: no events are taken
  std::uint64_t begun_at_ = 0;
  std::uint64_t generation_ = 0;
  std::uint64_t notified_generation_ = 0, notified_at_ = 0;  // Of the last `renumbered`, and `next_` then.
  std::uint64_t newest_ = 0;                                 // see on_newest
  Time subscribed_at_ = never;
  bool heard_ = false;         // of any generation
  bool may_miss_log_ = false;  // it began at number 1, and has reported no missed log
  bool first_ = true;          // nothing has gone out since begin()
  bool missed_log_start_ = false;
  // Set from a loss of announcements until a voter has named its generation.
  std::optional<VoterQuery> voter_query_;
  std::optional<OldLog> old_;
  std::optional<ExpectedLog> expected_;
  std::uint64_t old_below_ = 0;  // numbers below are an old log's, whose voters repeat nothing
  Time ask_at_ = never, hole_at_ = never;
  std::uint64_t planned_for_ = 0;  // the number that these wait for
  // One wait serves all holes that were known when it began: those below these numbers.
  std::uint64_t waiting_below_ = 0, waited_below_ = 0;
  std::optional<Recall> recall_;
  std::size_t batches_ = 0;  // held items that are no gaps
};

}  // namespace boato
