// SPDX-License-Identifier: Apache-2.0
// What one peer asks its store to keep, of all topics: gathers what a turn brings into one persist, and
// remembers what each waiting op was for, so that the answer finds it. Answers come in the order of the
// questions (effects/persist.hpp). Bounded: has_room() says whether more may be asked.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/replica/write_shares.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/past_messages.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class Journal {
 public:
  // What an append, a record or a word was for.
  struct Asked {
    TopicTag topic;
    StreamTag stream;
    SeqRange range;
    std::size_t bytes = 0;
    std::uint64_t order = 0;  // the mark of a record of the voters' log
    std::uint64_t word = 0;   // the mark of what a voter has said of its successors; 0: it is an append
    LogSlot log{};
    bool is_list = false;  // It has entries for the list of ended streams.
  };

  // What a cursor was saved or dropped for: who asked, and what is to be answered.
  struct Saved {
    TopicTag topic;
    LinkId link;
    std::uint32_t reader = 0;
    std::string name{};
    wire::CursorVerb verb{};
    std::uint64_t attach = 0, version = 0;
  };

  explicit Journal(const JournalConfig& config) : config_{config} {}

  // A log of this topic, opened or made, that keeps events so long.
  [[nodiscard]] LogSlot open(const TopicId& topic, const Retention& retain);
  void set_retention(LogSlot log, const TopicId& topic, const Retention& limits);
  // Kept with it: the topic's founding and who its replicas have been, so that both are known again when all
  // peers have restarted, and what this voter has promised.
  void save(LogSlot log, LogMeta meta, TopicTag tag, std::uint64_t word);
  // Whether the store has yet to answer a save() of this log.
  [[nodiscard]] bool is_saving(LogSlot log) const { return saving_.contains(log); }
  // One batch, checked by the caller. There is room (checked).
  void append(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream, const wire::BatchView& batch,
              const EventRef& bytes, BatchKind kind = BatchKind::events, bool keeps_last_values = true);
  // Records at most 65,535 events whose time to live has ended.
  void append_expired(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream, const StreamKey& key,
                      SeqRange events);
  // The same in a topic with checkpoints, where neither a key nor a time to live affects the retention.
  void append_pinned(LogSlot log, const TopicId& topic, TopicTag tag, StreamTag stream,
                     const wire::BatchView& batch, const EventRef& bytes, bool frees_room);
  // One record of the voters' log of a total order.
  void keep_order(LogSlot log, TopicTag tag, std::uint64_t mark, bool anew, std::vector<std::byte> record);
  // Replaces the voter's records by one that is incomplete, from which no voter resumes.
  void discard_order(LogSlot log);
  void drop(LogSlot log);
  void list_ended(LogSlot log, const TopicId& topic, TopicTag tag, std::vector<EndedEntry> entries);
  void forget_stream(LogSlot log, const TopicId& topic, const StreamKey& stream);
  // Answers for a dropped log may still come. A new log of its topic would take them for its own.
  [[nodiscard]] bool is_dropping() const {
    return dropped_in_ > numbers_ || (!waiting_.empty() && waiting_.front().number.raw() <= dropped_in_);
  }
  // Nothing up to `floor` will come any more: others have let go of it.
  void raise_floor(LogSlot log, const TopicId& topic, const StreamKey& stream, Seq floor);
  void save_cursor(LogSlot log, DurableCursor cursor, Saved what);
  void drop_cursor(LogSlot log, std::string name, Saved what);
  void hold_from(HoldFrom hold);
  // Nobody waits for the last op. It shares the sync of a later one, or gets its own after `defer_for`.
  void defer_last() {
    if (!is_last_held_) deferred_ = std::min(deferred_ + 1, ops_.size());
  }
  // The same for an op that can wait for `ride_for`.
  void let_last_ride() {
    defer_last();
    if (!is_last_held_) riders_ = std::min(riders_ + 1, deferred_);
  }
  [[nodiscard]] bool has_riders() const { return riders_ > 0; }
  // The number of the persist that takes the ops so far.
  [[nodiscard]] PersistNumber next_number() const { return PersistNumber{numbers_ + 1}; }
  // Every op goes into the next persist.
  void end_deferral();
  [[nodiscard]] bool has_room() const { return waiting_bytes_ < config_.waiting_bytes_max; }
  // A log with few unanswered writes may exceed the bound, so that a flood does not shut it out.
  [[nodiscard]] bool has_room(LogSlot log) const;

  // A catch-up leaves half of the room to live events.
  [[nodiscard]] bool has_spare_room() const {
    return !failed_ && waiting_bytes_ < config_.waiting_bytes_max / 2;
  }
  // When the oldest unanswered write was made, or `never`.
  [[nodiscard]] Time waiting_since() const { return waiting_.empty() ? never : waiting_.front().since; }
  [[nodiscard]] bool is_stalled(Time now) const { return waiting_since() < now - config_.stalled_after; }
  // Whether the store has synced lately. If not, this causes a sync, because an idle disk can hang unnoticed.
  [[nodiscard]] bool probe(Time now);
  void on_answer(Time now, const Persisted& answer);
  [[nodiscard]] bool is_full() const { return is_full_; }
  // What was asked for since the last time, as one persist.
  [[nodiscard]] std::optional<Persist> take(Time now);
  void flush(Time now, Effects& fx) {
    if (auto asked = take(now)) fx.persist(std::move(*asked));
  }
  [[nodiscard]] bool pending() const { return is_urgent() || ops_.size() > timed_; }
  // Retention works with each persist: when an age is over and nothing was asked for, an empty one goes out.
  void set_due(Time now, Duration due);
  [[nodiscard]] Time next_deadline() const { return std::min(due_, deferred_until_); }
  void on_deadline(Time now);

  struct Ignore {
    void operator()(const Saved&, bool) const {}
  };
  // f(const Asked&, std::optional<Refusal>) for each append that was answered, g(const Saved&, bool kept) for
  // each cursor. An answer that nobody asked for changes nothing.
  template <class F, class G = Ignore>
  void on_persisted(const Persisted& answer, F&& f, G&& g = {}) {
    if (waiting_.empty() || waiting_.front().number != answer.batch) return;
    const Waiting done = std::move(waiting_.front());
    waiting_.pop_front();
    release(done);
    for (const auto& [op, saved] : done.saved)
      g(saved, std::ranges::find(answer.refused, op, &RefusedOp::op) == answer.refused.end());
    std::size_t refused = 0;
    for (const auto& [op, asked] : done.asked) {
      while (refused < answer.refused.size() && answer.refused[refused].op < op) ++refused;
      const bool no = refused < answer.refused.size() && answer.refused[refused].op == op;
      f(asked, no ? std::optional{answer.refused[refused].why} : std::nullopt);
    }
  }
  // The store has failed: nothing that waits will be answered, and nothing more is asked.
  void fail();
  // The store still works, but is about to be replaced.
  void mark_damaged() { is_damaged_ = true; }
  [[nodiscard]] bool is_damaged() const { return is_damaged_ || failed_; }
  // An empty store has replaced the failed one.
  void restart() {
    failed_ = is_full_ = is_damaged_ = false;
    dropped_in_ = 0;
  }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  struct Waiting {
    PersistNumber number;
    Time since{};
    std::vector<std::pair<std::uint32_t, Asked>> asked;  // by rising op
    std::vector<std::pair<std::uint32_t, Saved>> saved;
    std::vector<LogSlot> metas;
  };
  struct Write {
    LogSlot log;
    std::size_t bytes = 0;
    PersistOp op;
    std::variant<std::monostate, Asked, Saved> purpose{};
  };
  void submit(Write write);
  void gather(Write&& write);
  void release(const Waiting& done);
  void add(TopicTag tag, StreamTag stream, AppendBatch op);
  [[nodiscard]] bool is_urgent() const { return ops_.size() > deferred_ || idle_; }

  const JournalConfig config_;
  WriteShares<Write> shares_{config_.window_bytes};
  bool is_last_held_ = false;
  std::vector<PersistOp> ops_;
  Waiting next_;
  std::deque<Waiting> waiting_;
  std::multiset<LogSlot> saving_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t numbers_ = 0, dropped_in_ = 0;
  std::uint32_t slots_ = 0;
  std::size_t deferred_ = 0;  // of the ops
  std::size_t riders_ = 0;    // of the deferred ops
  std::size_t timed_ = 0;     // of the deferred ops; `deferred_until_` accounts for them
  Time due_ = never, deferred_until_ = never;
  bool idle_ = false;  // an empty persist is due
  bool failed_ = false, is_full_ = false, is_damaged_ = false;
  Time proven_until_{};
};

}  // namespace boato
