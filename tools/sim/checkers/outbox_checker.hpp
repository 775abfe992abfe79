// SPDX-License-Identifier: Apache-2.0
// Checks the promise of an outbox.
//   outbox  At the end, the running voters hold every event that a running peer has ever accepted on its
//   disk,
//           and its outbox is empty.
#pragma once

#include "tools/sim/checkers/reporter.hpp"
#include "tools/sim/cluster/cluster.hpp"

#include <map>
#include <utility>

namespace boato::sim {

class OutboxChecker {
 public:
  OutboxChecker(const Cluster& cluster, Reporter reporter) : cluster_{cluster}, reporter_{reporter} {}

  void on_notice(const SimPeer& peer, const TopicNotice& notice);
  void on_disk_wiped(const SimPeer& peer);
  void check_end() const;

 private:
  void check_stream(const TopicRecord& record, const SimPeer& publisher, const StreamKey& stream,
                    Seq last) const;

  const Cluster& cluster_;
  Reporter reporter_;
  std::map<std::pair<TopicTag, StreamKey>, Seq> accepted_;
  std::size_t wiped_stores_ = 0;
};

}  // namespace boato::sim
