// SPDX-License-Identifier: Apache-2.0
// Connects the replicas of this peer to their storage. Disk topics use a journal that the host persists.
// Memory topics use a second journal that is applied to an in-memory store at the end of the loop iteration.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/replica/ram_store.hpp"
#include "overlay/replica/stored.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace boato {

class ReplicaStorage {
 public:
  ReplicaStorage(PeerContext& peer, TopicTable& topics);

  // Takes the contents of the store at start-up and adds its topics to the directory.
  void recover(Time now, std::vector<StoredTopic> stored, std::optional<Incarnation> made_by);
  // The incarnation in which this peer became a first replica of the disk topic, if its store is at least as
  // old. Whatever the store lacks of the topic, the peer has then never acknowledged.
  [[nodiscard]] std::optional<Incarnation> unbroken_since(const TopicRecord& record) const;
  // The data folder is an old copy, so the store's age proves nothing.
  void distrust() { made_by_.reset(); }
  // True only for the first voter of the topic in this process.
  [[nodiscard]] bool note_voter(const TopicId& topic) { return voted_.insert(topic).second; }
  // What the store held of a topic at start-up, or null.
  [[nodiscard]] StoredTopic* recovered(const TopicId& topic);

  [[nodiscard]] const std::map<TopicId, StoredTopic>& all_recovered() const { return recovered_; }
  void forget_recovered(const TopicId& topic);
  // Deletes the log of a topic that is not open, if the store held one at start-up.
  void delete_recovered(const TopicId& topic);
  [[nodiscard]] Journal& journal_of(const TopicState& topic);
  [[nodiscard]] Journal& disk_journal() { return disk_journal_; }
  [[nodiscard]] const RamStore& memory() const { return memory_; }
  // Stores the batch that the topic's multicast has just received, if this peer is a replica.
  void store_received(Time now, TopicState& topic, const LinkInfo& from);
  // Stores a verified batch at this replica.
  void store(Time now, TopicState& topic, StreamTag stream, const wire::BatchView& batch,
             const EventRef& bytes);
  // Counts this replica's copy of the peer's own stream towards the quorum.
  void count_own_copy(TopicState& topic);
  // Frees the in-memory log of a topic that is being closed.
  void release(const TopicState& topic);

  // Answers the part of a pull that the event cache could not serve.
  void serve_pull(const LinkInfo& from, TopicState& topic);
  // Passes the result of a disk read to the machine that requested it. False: the requester is gone.
  bool on_read(Time now, TopicState& topic, const ReadWish& wish, const ReadAnswer& answer);
  void on_persisted(Time now, const Persisted& answer) { apply(now, disk_journal_, answer); }
  void on_store_failed(Time now);
  void on_store_replaced(Incarnation store);
  // The next replica of the topic counts as one that has lost its copy.
  void note_lost(const TopicId& topic) { recovered_[topic].topic = topic; }
  // The incarnation of a store that has replaced a damaged one in this process.
  [[nodiscard]] std::optional<Incarnation> replacement() const { return replacement_; }

  [[nodiscard]] bool memory_pending() const { return memory_journal_.pending(); }
  [[nodiscard]] bool pending() const { return disk_journal_.pending() || memory_pending(); }
  void flush_memory(Time now);
  void flush_disk(Time now);
  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now);

  using OutboxWritten = std::function<void(Time, const Journal::Asked&, bool is_refused)>;
  void set_outbox(OutboxWritten written) { outbox_written_ = std::move(written); }

 private:
  void apply(Time now, Journal& journal, const Persisted& answer);
  void apply_retention(Time now, const Persisted& answer);

  PeerContext& peer_;
  TopicTable& topics_;
  OutboxWritten outbox_written_;
  Journal disk_journal_;
  Journal memory_journal_;
  RamStore memory_;
  std::map<TopicId, StoredTopic> recovered_;
  std::optional<Incarnation> made_by_, replacement_;
  std::set<TopicId> voted_;  // only topics that are older than this process
};

}  // namespace boato
