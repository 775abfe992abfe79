// SPDX-License-Identifier: Apache-2.0
// Who has taken our own events of one topic, as far as publishers may ask: per number of holders one set of
// numbers, which is a frontier and a few runs above it; and of a total order the places they got in it. Costs
// nothing per event; a wait or a callback is an entry here until it is answered.
#pragma once

#include <boato/topic.hpp>

#include "node/engine/base/change_signal.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/effects/effects.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

namespace boato {

// Numbers from 1 on, mostly added in rising order: everything up to `upto`, and runs above.
class SeqSet {
 public:
  void add(Seq first, Seq last);
  [[nodiscard]] bool holds(Seq seq) const { return seq.raw() <= upto_ || run_end(seq) > Seq{}; }
  // The last number of the run that holds `seq`, or 0.
  [[nodiscard]] Seq run_end(Seq seq) const;
  [[nodiscard]] Seq frontier() const { return Seq{upto_}; }
  [[nodiscard]] std::size_t runs() const { return above_.size(); }

 private:
  std::uint64_t upto_ = 0;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> above_;
};

// Places of own events in a topic's total order. Runs that go on where the last one ended are one.
class PlaceBook {
 public:
  static constexpr std::size_t runs_max = 65536;  // x 48 B; older ones are forgotten

  void add(const OrderedNotice& ordered);
  // Null: it has none yet. Number 0: its place is forgotten.
  [[nodiscard]] std::optional<OrderedNotice> find(Seq seq) const;

 private:
  std::deque<OrderedNotice> runs_;  // by own number
  Seq forgotten_;                   // up to here
};

class ReceiptBook {
 public:
  static constexpr std::uint32_t copies_max = 16;
  static constexpr std::uint32_t ordered = 0;  // instead of copies: its place in the total order
  // Also instead of copies: a majority, or all, of the replicas that the topic has when they acknowledge.
  static constexpr std::uint32_t stored = copies_max + 1, all = copies_max + 2;
  static constexpr std::uint32_t all_ordered = copies_max + 3;  // both `all` and `ordered`
  static constexpr std::uint32_t once = copies_max + 4;         // `ordered`, or refused as a duplicate
  static constexpr std::uint32_t in_outbox = copies_max + 5;    // on this peer's disk, or `stored`
  using Callback = std::function<void(const Result<Receipt>&)>;
  using Run = std::function<void(std::function<void()>)>;  // on the delivery thread

  // Any thread calls `on_late_wait` when a program begins to wait for an event for which no wait was
  // expected.
  ReceiptBook(PeerId self, Incarnation incarnation, Run run, std::function<void()> on_late_wait = {})
      : self_{self},
        incarnation_{incarnation},
        run_{std::move(run)},
        on_late_wait_{std::move(on_late_wait)} {}

  // Loop thread.
  // Call it before a batch leaves, which is often before its publisher begins to wait. A wait is therefore
  // expected for the first event, and whenever the receipt of the previous one was asked for.
  [[nodiscard]] bool expects_wait(Seq first);
  void on_taken(const TakenNotice& taken);
  void on_ordered(const OrderedNotice& ordered);
  void on_in_outbox(Seq upto);
  // The events up to `last` that are not stored yet were sent again.
  void on_resent(Seq last);
  // The event `again` is `seq` once more: its receipt counts for both.
  void follow(Seq seq, Seq again, const PeerId& recipient);
  // Another topic takes over. From the returned number on, only on_copy_taken() gives receipts, until
  // take_back().
  [[nodiscard]] Seq hand_over();
  void take_back();
  // Too few replicas are reachable. Nothing: enough are again.
  void set_minority(std::optional<Error> why);
  // Events up to `last` that have no receipt get this error. They may still be delivered.
  void stop_waiting(Seq last, Error why);
  void close(const std::string& reason = "the peer was closed");

  // Any thread. So many other peers hold the copy of this event.
  void on_copy_taken(Seq seq, std::uint32_t holders);
  // Any thread. Target::any has chosen this member for the event.
  void note_recipient(Seq seq, const PeerId& recipient);
  // Any thread. Why events would get no place at this moment; nothing: they would.
  [[nodiscard]] std::optional<Error> minority() const;
  // Any thread. `copies` is 1 to copies_max, or a level above. Errors: timeout, closed, no_quorum (the event
  // is out all the same, and this peer goes on trying), expect_failed.
  [[nodiscard]] Result<Receipt> receipt(Seq seq, std::uint32_t copies) const;
  [[nodiscard]] ChangeSignal& changes() { return changed_; }
  // False: receipt() says `timeout` or `no_quorum`, and may say something else later.
  [[nodiscard]] bool answered(Seq seq, std::uint32_t copies) const;
  // A caller without a time limit of its own is told of a missing quorum. A patient one waits for the
  // outcome.
  void when(Seq seq, std::uint32_t copies, Callback callback, bool is_patient = false);

 private:
  struct Pending {
    std::uint32_t copies = 0;
    Callback callback;
    bool is_patient = false;
  };
  [[nodiscard]] std::optional<Result<Receipt>> answer(Seq seq, std::uint32_t copies) const;
  [[nodiscard]] bool lacks_quorum_for(std::uint32_t copies) const { return minority_ && copies != in_outbox; }
  void note_question(Seq seq, std::uint32_t copies) const;
  void note_taken(const TakenNotice& taken);
  void answer_callbacks(Seq first, Seq last);

  const PeerId self_;
  const Incarnation incarnation_;
  const Run run_;
  const std::function<void()> on_late_wait_;
  std::atomic<bool> in_minority_{false};
  mutable std::mutex mutex_;
  ChangeSignal changed_;
  SeqSet alone_;               // there was nobody else to take these; guarded by mutex_, as all below
  std::vector<SeqSet> taken_;  // [k - 1]: by at least k others
  SeqSet stored_, on_all_replicas_, resent_;
  mutable Seq asked_upto_;
  mutable bool has_unawaited_ = false;  // A batch has left without an expected wait.
  Seq in_outbox_, handed_over_{UINT64_MAX};
  PlaceBook places_;
  std::multimap<std::uint64_t, Pending> callbacks_;  // by seq
  std::map<Seq, Seq> again_;                         // the event that each repeats
  std::map<Seq, PeerId> recipients_;                 // of the newest events with Target::any
  std::optional<Error> minority_;
  std::optional<Error> closed_;
  std::optional<std::pair<Seq, Error>> stopped_;  // see stop_waiting
};

}  // namespace boato
