// SPDX-License-Identifier: Apache-2.0
// Opens the topics of which this peer is a replica.
//
// A restarted peer with thousands of replicas opens them a few at a time, once it has met its neighbours.
// Opened together, their requests would wait longer than their timeouts, and the retries would use up all
// processors. PeerContext::unopened has the replicas that wait. Only intact disk replicas wait, and each
// opens at once when it is needed, so they count as voting.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"

#include <vector>

namespace boato {

class ReplicaOpener {
 public:
  ReplicaOpener(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas,
                const OrderChannels& channels, TopicManager& manager)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        replicas_{replicas},
        channels_{channels},
        manager_{manager} {}

  // Call it when the directory has the stored records, and before they are passed to open_if_replica().
  void start(Time now);
  // Does nothing if the topic waits for its turn.
  void open_if_replica(Time now, const TopicRecord& record);
  // Opens the topic if it waits for its turn.
  void open_now(Time now, TopicTag tag);
  void open_all(Time now);
  void on_replicas_changed(Time now, const TopicRecord& record);
  // Call it before a frame is handled. `fields` stands behind the frame's kind.
  void before_frame(Time now, wire::Kind kind, wire::Cursor fields);

  [[nodiscard]] Time next_deadline() const { return peer_.unopened.empty() || peer_.leaving ? never : due_; }
  void on_deadline(Time now);

 private:
  struct Joining {
    TopicTag topic;
    Time until{};
  };

  [[nodiscard]] bool is_replica(const TopicRecord& record) const;
  [[nodiscard]] bool is_intact(const TopicRecord& record) const;
  // The topic has joined, or has no quorum to join.
  [[nodiscard]] bool is_done(TopicTag tag) const;

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  const OrderChannels& channels_;
  TopicManager& manager_;
  Time last_fetching_{}, due_ = never;
  bool has_begun_ = false;
  std::vector<Joining> joining_;
};

}  // namespace boato
