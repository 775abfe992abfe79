// SPDX-License-Identifier: Apache-2.0
// Moves an open topic to the creation record that has replaced its own, when that has another contract.
// The topic keeps its id. Its users stay, and this peer's stream continues: the events that the peer still
// holds are published again under their old ids. The delivered events of other peers stay available for
// repair, unless the new record is a restored topic. A signed topic takes no unsigned batch over: this peer
// signs its own ones, and drops the others from its cache and its store.
#pragma once

#include "overlay/core/outbox/disk_outbox.hpp"

namespace boato {

// Tells the application why `winner` has taken the place of the topic that it used.
[[nodiscard]] std::string reason_of_move(const TopicRecord& winner);

class TopicMover {
 public:
  TopicMover(PeerContext& peer, ReplicaManager& replicas, TopicManager& manager, PublishPath& publisher,
             DiskOutbox& outbox)
      : peer_{peer}, replicas_{replicas}, manager_{manager}, publisher_{publisher}, outbox_{outbox} {}

  // Destroys `old`. The winner's contract must be supported.
  void move(Time now, TopicState& old, const TopicRecord& winner);
  // The outbox then sends the own events of the topic again.
  [[nodiscard]] bool has_outbox(const TopicState& topic) const;

 private:
  struct Snapshot;

  [[nodiscard]] Snapshot take_snapshot(const TopicState& old, const TopicRecord& winner) const;
  void resume_delivery(Time now, TopicState& topic, const Snapshot& snapshot);
  void resume_stream(Time now, TopicState& topic, const Snapshot& snapshot);

  PeerContext& peer_;
  ReplicaManager& replicas_;
  TopicManager& manager_;
  PublishPath& publisher_;
  DiskOutbox& outbox_;
};

}  // namespace boato
