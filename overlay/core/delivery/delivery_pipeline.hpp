// SPDX-License-Identifier: Apache-2.0
// Passes received events, sequence numbers and gaps to a topic's delivery queues, and notifies the
// application when a subscription is ready.
#pragma once

#include "overlay/core/delivery/history_readers.hpp"
#include "overlay/core/delivery/number_server.hpp"
#include "overlay/core/delivery/voter_queries.hpp"
#include "overlay/core/replicas/replica_storage.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/wire/batch.hpp"

#include <span>

namespace boato {

struct MemberRecord;

struct Arrived;
struct NumberedRun;
struct Shelf;

class DeliveryPipeline {
 public:
  DeliveryPipeline(PeerContext& peer, TopicTable& topics, const ReplicaStorage& storage,
                   HistoryReaders& readers)
      : peer_{peer}, topics_{topics}, storage_{storage}, readers_{readers}, queries_{peer} {}

  // A batch with new events was received or published. `topic` may be an order channel.
  void on_batch(Time now, TopicState& topic, const Arrived& arrived);
  // Puts a repaired batch back into the cache if total order waits for it. False: the batch is forged.
  bool restore_evicted(Time now, const LinkInfo& from, TopicState& topic, const EventRef& bytes);
  // Applies frontiers that advanced without events, because the events were filtered, expired or lost.
  void apply_skips(Time now, TopicState& topic);
  // Reports the ranges that repair has given up on.
  void report_lost(Time now, TopicState& topic, std::span<const Puller::Lost> ranges);
  // Applies announcements of new voters that arrived before this peer learned of the reconfiguration.
  void apply_early_numbers(Time now, TopicState& channel);
  void on(Time now, const LinkInfo& from, const wire::Decided& message);
  void on(const LinkInfo& from, const wire::KnownGeneration& message);
  void on(const LinkInfo& from, const wire::NumbersAsk& message) { polls_.on(from, message); }
  void on_polled_runs(Time now, TopicState& topic, std::span<const NumberedRun> runs);
  // The last announcements in the store of a replica that has started.
  void on_stored_runs(Time now, TopicState& topic, std::span<const NumberedRun> runs);
  void on_newest_number(Time now, const LinkInfo& from, TopicState& channel, const wire::StartTell& tell);
  void on_deadline(Time now, TopicState& topic);

  // Sends the `ready` notice once, when the topic has become ready.
  void notify_ready(Time now, TopicState& topic);
  // If the member has resumed its stream, skips the numbers that it used before this peer subscribed.
  void start_resumed_stream(Time now, TopicState& topic, const MemberRecord& member);
  // A restarted voter has learned the current sequence number, or has stopped waiting for it.
  void on_position_known(Time now, TopicState& topic);
  // A new log in memory announces nothing before its first event, so its voters report it.
  void report_new_log(TopicState& topic);

 private:
  void resume_revived(TopicState& topic);
  void on_channel_batch(Time now, TopicState& channel, const Arrived& arrived);
  void apply_announced(Time now, TopicState& topic, const NumberedRun& run);
  void begin_generation(TopicState& topic, std::uint64_t generation);
  void apply_run(TopicState& topic, const NumberedRun& run);
  void start_total_order(Time now, TopicState& topic);
  void release(Time now, TopicState& topic);
  // Tells the subscribers once that repair waits for unreachable peers.
  void report_wait(TopicState& topic);
  void report_gap(Time now, TopicState& topic, const Puller::Lost& lost);
  [[nodiscard]] Shelf payload_lookup(TopicState& topic) const;

  PeerContext& peer_;
  TopicTable& topics_;
  const ReplicaStorage& storage_;
  HistoryReaders& readers_;
  VoterQueries queries_;
  NumberServer polls_{peer_, topics_};
};

}  // namespace boato
