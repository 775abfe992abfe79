// SPDX-License-Identifier: Apache-2.0
// The own events of one topic that no quorum holds yet, as a log in this peer's store.
//
// The log has one stream for each incarnation. Its floor rises as the replicas acknowledge. If other
// replicas take the place of those, or the peer gets another identity, the earlier streams are moved: they
// stay in the store as they are, and are signed again when they are sent.
#pragma once

#include "overlay/core/outbox/outbox_record.hpp"
#include "overlay/core/outbox/outbox_view.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/replica/stored.hpp"

#include <deque>
#include <optional>

namespace boato {

class OutboxLog {
 public:
  static constexpr ReaderId reader{0xfffffff9}, export_reader{0xfffffff8};

  // Whole batches that are counted and deleted together.
  struct Chunk {
    Seq last;
    std::uint64_t bytes = 0, time_us = 0;
  };
  struct Backlog {
    Incarnation incarnation;
    Seq released;  // A quorum holds the events up to here.
    Seq floor;     // The store has deleted them up to here. Those above `released` were dropped.
    Seq indexed;   // The chunks reach up to here.
    Seq synced, last;
    Seq sent;
    PeerId publisher;  // in the store
    std::optional<StreamMove> move{};
    std::deque<Chunk> chunks{};
    bool lacks_predecessor = false;  // Its first batch in the store names none.
    // The stream began outside the outbox, and the replicas may lack that part. Until they confirm an event,
    // the record calls it dropped, so that the next process fills the hole.
    bool may_follow_hole = false;

    // The replicas know the stream by this incarnation, and its events by numbers that are lower by base().
    [[nodiscard]] Incarnation sent_as() const { return move ? move->incarnation : incarnation; }
    [[nodiscard]] Seq base() const { return move ? move->base : Seq{}; }
  };

  OutboxLog(Journal& journal, const Self& self, const TopicId& topic, std::string name);
  // Nothing if the store's topic is no outbox.
  [[nodiscard]] static std::optional<OutboxLog> recover(Journal& journal, const Self& self,
                                                        const StoredTopic& stored);
  [[nodiscard]] static bool is_one(const StoredTopic& stored);

  [[nodiscard]] const TopicId& topic() const { return topic_; }
  // The topic that gets the events. It differs from topic() if a restore has given the name another id.
  [[nodiscard]] const TopicId& destination() const { return destination_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  // The oldest stream that has events, or null.
  [[nodiscard]] Backlog* front();
  // The stream of this incarnation, or null.
  [[nodiscard]] const Backlog* current() const;
  [[nodiscard]] bool empty() const;
  // A new event would overtake others if it were sent at once.
  [[nodiscard]] bool has_unsent() const;
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t unsynced_bytes() const { return unsynced_bytes_; }
  [[nodiscard]] OutboxView view() const;

  // The last event before this incarnation's stream, unless that stream has begun.
  [[nodiscard]] std::optional<wire::Cause> predecessor() const;
  // The stream after the oldest one does not name it as its predecessor, because release 0.4.0 has signed it.
  [[nodiscard]] bool next_lacks_predecessor() const {
    return streams_.size() > 1 && streams_[1].lacks_predecessor && !streams_[1].move;
  }
  // The events go to this declaration from now on. True if they went to another one before. `is_fifo`: the
  // moved streams name their predecessors.
  bool set_home(const TopicId& destination, const Digest& genesis, bool is_fifo);
  // The new replicas have this incarnation's stream up to here, or skip it.
  void resume_current(Seq sent);
  // The stream of this incarnation was moved, so it cannot continue before it is delivered.
  [[nodiscard]] bool has_moved_current() const {
    return !streams_.empty() && streams_.back().incarnation == self_.incarnation && !current();
  }

  void append(const EventRef& batch);
  // Submits the writes and the read that are due.
  void run(Time now, Effects& fx);
  void on_written(Time now, SeqRange events, bool is_refused);
  void on_read(Time now, const ReadWish& wish, const ReadAnswer& answer, SlabPool& slabs);
  void on_store_replaced();

  // The next batch of the oldest stream, which then counts as sent. Empty while it is being read.
  [[nodiscard]] EventRef take_next(SlabPool& slabs);
  [[nodiscard]] std::uint64_t bytes_in_flight();
  // The oldest stream is sent again behind this event.
  void rewind(Seq upto);
  // A quorum holds the oldest stream up to here.
  void release(Seq upto);
  // False if nothing is left to drop.
  bool drop_oldest();
  // Deletes the streams of earlier incarnations, without telling the replicas.
  void drop_earlier();
  // Nothing if no event follows.
  [[nodiscard]] std::optional<ReadWish> read_after(Incarnation incarnation, Seq seq) const;
  void erase() { journal_.drop(slot_); }

 private:
  struct Unsynced {
    enum class State : std::uint8_t { waiting, writing, written };
    EventRef bytes;
    SeqRange events;
    State state = State::waiting;
  };

  void save_record();
  void index(Backlog& stream, const wire::BatchView& batch, std::size_t size);
  void on_scanned(Backlog& stream, const ReadAnswer& answer);
  void raise_floor(Backlog& stream, Seq floor);
  void pop_synced();
  void pop_stream();
  [[nodiscard]] wire::Cause last_event_of(const Backlog& stream) const;
  [[nodiscard]] ReadWish read_of(const Backlog& stream, Seq after) const;
  [[nodiscard]] EventRef sign_expired(const Backlog& stream, SeqRange events, SlabPool& slabs) const;

  Journal& journal_;
  const Self& self_;
  TopicId topic_, store_id_, destination_ = topic_;
  Digest home_{}, genesis_{};
  // The newest earlier stream, once it is delivered. It stays in the store for predecessor().
  std::optional<Backlog> delivered_;
  std::string name_;
  LogSlot slot_;
  std::deque<Backlog> streams_;  // by incarnation
  std::deque<Unsynced> unsynced_;
  std::deque<EventRef> loaded_;  // the next batches of the oldest stream
  std::uint64_t bytes_ = 0, dropped_ = 0;
  std::size_t unsynced_bytes_ = 0, unsubmitted_ = 0;
  bool is_reading_ = false, wants_batches_ = false;
  Time retry_at_{};
};

}  // namespace boato
