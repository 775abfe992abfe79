// SPDX-License-Identifier: Apache-2.0
// The groups that the clients of one node have joined. Any method from any thread.
#pragma once

#include <boato/peer.hpp>

#include "node/util/file_handle.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace boato {

// The node's membership of one group. It lasts while a client that has joined holds it. It keeps the newest
// messages for `receive`.
class GroupMembership {
 public:
  static constexpr std::size_t messages_max = 256, bytes_max = std::size_t{4} << 20;
  struct Received {
    Event message;
    std::uint64_t overflowed = 0;  // older messages that were dropped since the last call
  };

  [[nodiscard]] static Result<std::shared_ptr<GroupMembership>> join(Peer& peer, const std::string& name);
  [[nodiscard]] std::optional<Received> receive();
  // Tells the clients that have joined to stop.
  void leave();
  [[nodiscard]] bool left() const { return left_; }
  [[nodiscard]] int left_fd() const { return left_fd_.get(); }  // readable after leave()

 private:
  void keep(const Event& message);

  FileHandle left_fd_;
  std::atomic<bool> left_{false};
  std::mutex mutex_;
  std::deque<Event> messages_;  // guarded by mutex_, as are the two counts
  std::size_t bytes_ = 0;
  std::uint64_t overflowed_ = 0;
  Subscription subscription_;  // last, so that its handler stops first
};

class GroupMemberships {
 public:
  // Null: the node is not a member.
  [[nodiscard]] std::shared_ptr<GroupMembership> find(const std::string& name);
  [[nodiscard]] Result<std::shared_ptr<GroupMembership>> join(Peer& peer, const std::string& name);

 private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<GroupMembership>> joined_;
};

}  // namespace boato
