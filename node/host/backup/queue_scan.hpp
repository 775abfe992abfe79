// SPDX-License-Identifier: Apache-2.0
// Finds the unsettled messages of a queue by reading its log, as a keeper does. It takes no message.
#pragma once

#include "node/host/backup/job.hpp"
#include "node/host/backup/spool.hpp"
#include "overlay/queue/log_follower.hpp"

#include <list>

namespace boato::backup {

class QueueScan {
 public:
  using OnMessage = std::function<Result<void>(const Queued&)>;

  using FindNew = std::function<Result<std::vector<Declaration>>()>;
  // The queues that were read, by topic, and what each of them has had from its binding.
  using Intakes = std::map<std::string, queue::Origins>;

  // Reads the queues until it has a consistent cut: a message that moves between them is in at least one.
  // Calls `on_message` for each message, and for each one that a queue still owes to another. The payloads
  // wait in the spool meanwhile. `find_new` may be empty. It names the queues that were created during the
  // cut.
  [[nodiscard]] static Result<Intakes> run(Job& job, std::span<const Declaration> queues, Spool& spool,
                                           const OnMessage& on_message, const FindNew& find_new = {});

  QueueScan(Job& job, Declaration queue, const queue::Settings& settings, Spool& spool)
      : job_{job}, topic_{std::move(queue)}, spool_{spool}, follower_{settings, 0} {}

 private:
  // An event of the log that carries a message.
  struct Carrier {
    std::uint64_t position = 0, generation = 0;
    std::uint64_t offset = 0;  // in the spool
  };
  struct Wanted {
    queue::Forward message;
    const std::string* target = nullptr;  // null: this queue
    Duration delay{}, ttl{};
  };

  [[nodiscard]] static Result<void> read_all(Job& job, std::list<QueueScan>& scans);
  [[nodiscard]] static Result<void> read_to_ends(Job& job, std::list<QueueScan>& scans);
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
  const Declaration topic_;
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
