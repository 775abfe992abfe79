// SPDX-License-Identifier: Apache-2.0
// The store of one simulated peer, as effects/persist.hpp promises it: a table of batches, and a queue of
// what was asked and is not on disk yet. A crash keeps a part of the queue, in order, each persist whole or
// not at all. Retention works as in node/store, by age and number of events. It may be full, slow, or wiped.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/order/run_search.hpp"
#include "overlay/replica/stored.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

class Disk {
 public:
  struct Batch {
    Seq last;
    std::vector<std::byte> bytes;
    std::uint64_t place = 0;
  };

  void ask(Persist persist) {
    waiting_.push_back(std::move(persist));
    ++writes_;
  }
  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] bool idle() const { return waiting_.empty(); }
  // The oldest that was asked is on disk now.
  Persisted commit();
  // Power is gone: of what waits, some of the oldest has made it.
  void crash(Rng& rng);
  void drop_unsynced() { waiting_.clear(); }
  void wipe(Time now);
  // Returns the process that created the store. That is `opener` for a new or wiped disk.
  Incarnation open(Incarnation opener) { return *(made_by_ = made_by_.value_or(opener)); }

  [[nodiscard]] bool full() const { return full_; }
  void set_full(bool full) { full_ = full; }
  void set_slow(bool slow) { slow_ = slow; }
  [[nodiscard]] bool slow() const { return slow_; }
  [[nodiscard]] bool wiped() const { return wiped_at_.has_value(); }  // ever

  [[nodiscard]] std::vector<StoredTopic> state() const;
  // The bytes of the batches beside the answer, which has none.
  [[nodiscard]] std::pair<ReadAnswer, std::vector<std::vector<std::byte>>> read(const ReadWish& wish) const;
  // What was let go counts as held.
  [[nodiscard]] bool holds(const TopicId& topic, const StreamKey& key, SeqRange range) const {
    return holds(topics_, topic, key, range);
  }
  // The same of what a wipe has taken from it since then.
  [[nodiscard]] bool held(Time since, const TopicId& topic, const StreamKey& key, SeqRange range) const {
    return wiped_at_ && *wiped_at_ >= since && holds(lost_, topic, key, range);
  }
  [[nodiscard]] Seq floor(const TopicId& topic, const StreamKey& key) const;
  // The same, even if the copy was deleted or wiped since.
  [[nodiscard]] Seq evicted(const TopicId& topic, const StreamKey& key) const {
    const auto at = evicted_.find({topic, key});
    return std::max(floor(topic, key), at == evicted_.end() ? Seq{} : at->second);
  }
  // How far it holds a stream that its list of ended streams names, or 0.
  [[nodiscard]] Seq held_of_listed(const TopicId& topic, const StreamKey& key) const;
  [[nodiscard]] bool keeps(const TopicId& topic) const { return topics_.contains(topic); }

 private:
  struct Stream {
    Seq floor;
    std::map<Seq, Batch> batches;

    [[nodiscard]] StoredStream state(const StreamKey& key) const;
    [[nodiscard]] std::optional<Announcement> announcement(Seq seq) const;
  };
  struct Arrival {  // its place is its index + 1
    StreamKey key;
    Seq first;
    std::uint64_t stored = 0;  // by clock_
  };
  struct Topic {
    Retention retain;
    std::map<StreamKey, Stream> streams;
    std::vector<Arrival> arrived;
    std::size_t oldest = 0;  // in arrived: all before are gone
    std::uint64_t events = 0;
    std::map<std::string, DurableCursor> cursors;
    std::vector<std::vector<std::byte>> order;  // records of the voters' log
    std::map<ListPosition, EndedEntry> ended;
    std::optional<HoldFrom> hold;  // as the process that runs has said
    [[nodiscard]] EndedAnswer read(const EndedQuery& query) const;
    [[nodiscard]] std::vector<StoredNumbers> numbers(const ReadWish& wish) const;
    [[nodiscard]] bool needs(const StreamKey& stream, Seq last) const;
  };
  void retain(const TopicId& id, Topic& topic, Persisted& answer);
  bool append(const AppendBatch& op);
  using Topics = std::map<TopicId, Topic>;
  [[nodiscard]] static bool holds(const Topics& topics, const TopicId& topic, const StreamKey& key,
                                  SeqRange range);

  Topics topics_, lost_;
  std::map<std::pair<TopicId, StreamKey>, Seq> evicted_;
  std::optional<Time> wiped_at_;
  std::optional<Incarnation> made_by_;
  std::map<TopicId, LogMeta> metas_;
  std::map<LogSlot, TopicId> slots_;  // of the process that runs
  std::deque<Persist> waiting_;
  std::uint64_t writes_ = 0;
  std::uint64_t clock_ = 0;  // us in which somebody ran
  std::optional<Time> seen_;
  bool full_ = false, slow_ = false;
};

}  // namespace boato::sim
