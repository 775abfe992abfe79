// SPDX-License-Identifier: Apache-2.0
// Compares receipts and notices with the contents of the disks, and records what a quorum has acknowledged.
//   receipt   When a receipt counts n replicas, the disks of n voters hold the events. In a reliable topic
//             without replicas, a publisher has a receipt for every event at the end.
//   acked     At the end, every running voter holds everything that a quorum has acknowledged.
//   last copy No peer deletes the only copy of an acknowledged event.
//   expired   Events that are reported as expired were evicted by a replica, and lost ones were not.
//   total     The sequence numbers of a disk topic restart only after a recovery.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/oracles/ghost.hpp"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace boato::sim {

class DurabilityChecker {
 public:
  // The events of one stream that a quorum has acknowledged.
  struct Acknowledged {
    std::vector<SeqRange> ranges;
    std::vector<PeerId> voters;  // These were the topic's voters at the first receipt.
    std::vector<PeerId> last_voters;
  };
  using AcknowledgedStreams = std::map<std::pair<std::uint32_t, StreamKey>, Acknowledged>;

  DurabilityChecker(const Cluster& cluster, Reporter reporter, Ghost& ghost)
      : cluster_{cluster}, reporter_{reporter}, ghost_{ghost} {}

  void on_receipt(const SimPeer& publisher, const TakenNotice& receipt);
  void on_gap(const SimPeer& peer, const GapNotice& gap) const;
  void on_notice(const SimPeer& peer, const TopicNotice& notice);
  // Disk faults must have ended, and the replicas must have had time to catch up.
  void check_end() const;

  // The key is the topic and the stream.
  [[nodiscard]] const AcknowledgedStreams& acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::uint64_t acknowledged_events() const { return acknowledged_events_; }
  // A majority of the voters is down or has lost its disk, so the events may be lost.
  [[nodiscard]] bool majority_lost(const Acknowledged& events) const;
  // The same for lost disks alone.
  [[nodiscard]] bool majority_wiped(const Acknowledged& events) const;

 private:
  [[nodiscard]] std::size_t count_holders(const TopicRecord& record, const StreamKey& stream,
                                          SeqRange range) const;
  void add_acknowledged(Acknowledged& events, SeqRange range);
  void check_deletion(const SimPeer& peer, TopicTag tag) const;
  void check_member_receipts(const SimPeer& publisher) const;
  void check_replicas(const TopicRecord& record, const StreamKey& stream, const Acknowledged& events) const;

  const Cluster& cluster_;
  Reporter reporter_;
  Ghost& ghost_;
  AcknowledgedStreams acknowledged_;
  std::uint64_t acknowledged_events_ = 0;
};

}  // namespace boato::sim
