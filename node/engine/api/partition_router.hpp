// SPDX-License-Identifier: Apache-2.0
// The open partitions behind a Topic, and the choice of one for an event. Any thread, except follow().
#pragma once

#include "node/engine/api/partition_watch.hpp"

#include <atomic>
#include <mutex>

namespace boato {

class PartitionRouter final : public PartitionFollower {
 public:
  // A partition that could not be opened has the error. The others work meanwhile.
  using Part = Result<std::shared_ptr<TopicHandle>>;
  // `plain` is the topic of the name itself, or null.
  PartitionRouter(std::string name, const std::shared_ptr<TopicHandle>& plain)
      : PartitionFollower{std::move(name)}, plain_{plain} {}

  ApiCall<void> follow(PeerCommon& peer, PartitionLayout layout, Duration within) override;

  [[nodiscard]] std::uint32_t count() const { return count_.load(std::memory_order_acquire); }
  // These need count() > 0.
  [[nodiscard]] std::vector<Part> parts() const;
  [[nodiscard]] Part route(std::string_view key, const PublishOptions& options) const;
  [[nodiscard]] Part route(std::span<const BatchEvent> events, const PublishOptions& options) const;

 private:
  const std::weak_ptr<TopicHandle> plain_;
  std::atomic<std::uint32_t> count_{0};
  mutable std::mutex mutex_;
  std::vector<Part> parts_;  // guarded by mutex_, as is the next
  std::string own_id_;
};

}  // namespace boato
