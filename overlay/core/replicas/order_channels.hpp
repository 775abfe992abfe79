// SPDX-License-Identifier: Apache-2.0
// Opens and closes the order channel of a totally ordered or uniform topic, and starts this peer's voter.
// The channel is an internal topic that carries the committed sequence numbers to the topic's members.
#pragma once

#include "overlay/core/replicas/replica_manager.hpp"

#include <map>

namespace boato {

class OrderVoter;

class OrderChannels {
 public:
  // Marks the disk reads of a voter that scans its own log for conditional events.
  static constexpr ReaderId scan_reader{0xfffffffe};

  OrderChannels(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas)
      : peer_{peer}, topics_{topics}, storage_{storage}, replicas_{replicas} {}

  // The channel has no directory record. Every peer derives this one from the topic's record.
  [[nodiscard]] TopicRecord channel_record(const TopicRecord& topic) const;
  void open(Time now, TopicState& topic, const TopicRecord& record);
  // Call it after open(), unless another creation record has won. A former leader can lead again, and the
  // others would take announcements with used event IDs for duplicates.
  void continue_own_stream(Time now, TopicState& topic);
  void start(Time now, TopicState& topic);
  void close(TopicState& topic);
  // Deletes the stored logs of the removed topics and of their channels. An earlier process has left them.
  void delete_removed_logs();
  void delete_removed_log(TopicTag tag);
  // Deletes the logs that an earlier process has stored for an unsigned topic, if the signed `record` has
  // replaced that topic.
  void delete_unsigned_log(const TopicRecord& record);
  // Replicates the channel too, and follows the voters' log until this peer gets a voter slot.
  void become_voter(Time now, TopicState& topic, const TopicRecord& record);
  // Stores the order channel without voting.
  void become_replica(Time now, TopicState& topic, const TopicRecord& record);
  // Restarts a voter whose log has lost a fork, and has the leader announce its numbers in a new generation.
  // The events of the lost branch stay in the store, and get new numbers.
  void abandon_fork(Time now, TopicState& topic, const TopicRecord& record);
  // A recovery has replaced this voter's log with that of another voter.
  [[nodiscard]] bool is_outdated(const OrderVoter& voter, const TopicRecord& record) const;
  // For a topic that is not open: its voter will have a committed slot, and its channel will be complete.
  [[nodiscard]] bool stored_voter_has_slot(const TopicRecord& record, const StoredTopic& stored) const;
  // Tells the voter of a disk topic whether it may take part in creating a log.
  void review_log_creation(TopicState& topic);
  // Takes the answer to a read of the LogRebuilder.
  void on_announcements(Time now, TopicState& topic, const ReadAnswer& answer);
  // Reports newly stored events to the voter. They are withheld while a scan runs.
  void report_stored(Time now, TopicState& topic);
  // Reports again all stored events that have no sequence number.
  void start_scan(Time now, TopicState& topic);

  void request_scan(TopicState& topic);
  void on_scanned(Time now, TopicState& topic, const StreamSpan& requested, const ReadAnswer& answer);

 private:
  // A nonempty `promise` is the record from which the voter starts, in place of its journal.
  void start_voter(Time now, TopicState& topic, const TopicRecord& record,
                   std::vector<std::byte> promise = {});
  void report_listed(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  std::map<TopicTag, Seq> stream_ends_;  // of this peer, in closed channels
};

}  // namespace boato
