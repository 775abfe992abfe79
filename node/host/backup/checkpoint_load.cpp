// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/checkpoint_load.hpp"

#include "node/host/api/peer_impl.hpp"

#include <thread>

namespace boato::backup {

CheckpointLoad::CheckpointLoad(Peer& peer, Topic topic, std::uint64_t purged)
    : self_{peer.id()},
      part_bytes_max_{std::min(std::size_t{96} << 10, PeerAccess::impl(peer).common->payload_max)},
      purged_{purged},
      topic_{std::move(topic)} {}

Result<void> CheckpointLoad::add(const Stored& stored) {
  // Format 1 has no IDs.
  CompactedPart::Survivor survivor{
      stored.number, stored.id.seq > 0 ? stored.id : EventId{self_, 1, stored.number}, stored.event};
  if (part_bytes_ > 0 && part_bytes_ + CompactedPart::size_of(survivor) > part_bytes_max_)
    if (auto sent = publish_part(stored.number - 1, 0); !sent) return sent;
  survivor.event = events_.emplace_back(stored.event.begin(), stored.event.end());
  part_.survivors.push_back(survivor);
  part_bytes_ += CompactedPart::size_of(survivor);
  return {};
}

Result<void> CheckpointLoad::publish_part(std::uint64_t upto, std::uint64_t keep_from) {
  part_.upto = upto;
  const queue::Buffer payload = std::exchange(part_, {upto}).encode();
  events_.clear();
  part_bytes_ = 0;
  PublishOptions options{.content_type = compacted_part_type, .keep_from = keep_from};
  if (purged_ > 0) options.attributes.push_back({purged_attribute, static_cast<std::int64_t>(purged_)});
  for (const auto until = std::chrono::steady_clock::now() + stall_max;;) {
    auto sent = TopicAccess::publish_to(topic_, payload, options, target_nobody(), {}, payload.size());
    if (sent || sent.error().code != Errc::would_block || std::chrono::steady_clock::now() > until)
      return window_.add(std::move(sent));
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
}

Result<void> CheckpointLoad::finish(std::uint64_t last_number) {
  const auto sent = publish_part(last_number, last_number + 1);
  return sent ? window_.drain() : sent;
}

}  // namespace boato::backup
