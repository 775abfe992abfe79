// SPDX-License-Identifier: Apache-2.0
// Loads a compacted topic as one checkpoint, so that the removed numbers cost nothing.
#pragma once

#include "node/engine/delivery/compacted_part.hpp"
#include "node/host/backup/job.hpp"

namespace boato::backup {

// The topic's log must begin behind the last number of the backup. The events keep their IDs.
class CheckpointLoad {
 public:
  CheckpointLoad(Peer& peer, Topic topic, std::uint64_t purged);

  [[nodiscard]] Result<void> add(const Stored& stored);
  [[nodiscard]] Result<void> finish(std::uint64_t last_number);

 private:
  [[nodiscard]] Result<void> publish_part(std::uint64_t upto, std::uint64_t keep_from);

  const PeerId self_;
  const std::size_t part_bytes_max_;
  const std::uint64_t purged_;  // See purged_attribute.
  Topic topic_;
  CompactedPart part_;
  std::deque<queue::Buffer> events_;  // of the part
  std::size_t part_bytes_ = 0;
  ReceiptWindow window_;
};

}  // namespace boato::backup
