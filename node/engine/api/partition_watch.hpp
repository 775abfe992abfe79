// SPDX-License-Identifier: Apache-2.0
// Notifies open topics and subscriptions when their name gets partitions, or more of them. Loop thread only.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/util/partition_layout.hpp"

#include <memory>
#include <string>
#include <vector>

namespace boato {

class PartitionFollower {
 public:
  explicit PartitionFollower(std::string name) : name_{std::move(name)} {}
  virtual ~PartitionFollower() = default;
  PartitionFollower(const PartitionFollower&) = delete;
  PartitionFollower& operator=(const PartitionFollower&) = delete;

  [[nodiscard]] const std::string& name() const { return name_; }
  // Opens the partitions that it lacks. The watch repeats the call after an error.
  virtual ApiCall<void> follow(PeerCommon& peer, PartitionLayout layout, Duration within) = 0;

 private:
  friend class PartitionWatch;
  const std::string name_;
  PartitionLayout followed_;
  bool busy_ = false;
};

class PartitionWatch {
 public:
  // The watch does not keep the follower alive.
  static void add(PeerCommon& peer, const std::shared_ptr<PartitionFollower>& follower);

 private:
  Async<> run(PeerCommon& peer);
  static Async<> catch_up(PeerCommon& peer, std::weak_ptr<PartitionFollower> weak);
  void prune();

  std::vector<std::weak_ptr<PartitionFollower>> followers_;
  std::size_t prune_at_ = 0;
};

}  // namespace boato
