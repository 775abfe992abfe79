// SPDX-License-Identifier: Apache-2.0
// Finds the unsettled messages of a queue by reading its log, as a keeper does. It takes no message.
#pragma once

#include "node/host/backup/job.hpp"
#include "node/host/backup/spool.hpp"
#include "overlay/queue/log_follower.hpp"

namespace boato::backup {

class QueueScan {
 public:
  using OnMessage = std::function<Result<void>(const Queued&)>;

  // Reads the queues until it has a consistent cut: a message that moves between them is in at least one.
  // Calls `on_message` for each message, and for each one that a queue still owes to another. The payloads
  // wait in `spool_folder` meanwhile.
  [[nodiscard]] static Result<void> run(Job& job, std::span<const Declaration> queues,
                                        const std::string& spool_folder, const OnMessage& on_message);

  QueueScan(Job& job, const Declaration& queue, const queue::Settings& settings, Spool& spool)
      : job_{job}, topic_{queue.name}, spool_{spool}, follower_{settings, 0} {}

 private:
  // An event of the log that carries a message.
  struct Carrier {
    std::uint64_t position = 0, generation = 0;
    Spool::Place place;
  };
  struct Wanted {
    queue::Forward message;
    const std::string* target = nullptr;  // null: this queue
    Duration delay{}, ttl{};
  };

  [[nodiscard]] static Result<void> read_all(Job& job, std::deque<QueueScan>& scans);
  // Returns whether it has read something.
  [[nodiscard]] Result<bool> step();
  [[nodiscard]] Result<void> on_item(const Item& item);
  [[nodiscard]] Result<void> on_event(const Event& event);
  [[nodiscard]] bool arrived() const { return follower_.current() && follower_.last_seen() >= goal_; }
  void want(std::uint64_t number);
  void cut();
  [[nodiscard]] Result<void> aim_at_end();
  [[nodiscard]] Result<void> hand_out(const OnMessage& on_message);

  Job& job_;
  const std::string topic_;
  Spool& spool_;
  queue::LogFollower follower_;
  Subscription subscription_;
  std::vector<Carrier> carriers_;  // by position
  std::vector<Wanted> wanted_;
  std::set<std::string> targets_;
  std::uint64_t goal_ = 0;
  bool is_cut_ = false;  // wanted_ is complete up to the last event that was read
};

}  // namespace boato::backup
