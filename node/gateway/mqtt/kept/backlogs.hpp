// SPDX-License-Identifier: Apache-2.0
// Copies the messages that offline sessions are owed from mqtt/kept into the table, so that the traffic of
// other clients cannot expire them. Sessions share a copy. It is erased when no session needs it.
// The gateway with the lowest ID does this.
#pragma once

#include "node/gateway/mqtt/broker.hpp"

namespace boato::gateway::mqtt {

class Backlogs {
 public:
  explicit Backlogs(Broker& broker);

  // The message is null if the event has no valid name.
  void on_kept(std::uint64_t number, const MessagePtr& message);
  // The numbers of mqtt/kept begin again.
  void on_restart();
  void on_second();

 private:
  struct Backlog;
  struct Interest : Route {
    Backlog* backlog = nullptr;
  };
  // Of one persistent session.
  struct Backlog {
    std::vector<Interest> interests;
    std::uint64_t first = 0;  // the first event that it may need
    std::uint64_t next = 0;   // the first event that was not checked for it
    std::size_t copies = 0;
    bool offline = false;
  };

  void reset(bool active);
  void on_record(const std::string& client, const Record* record);
  [[nodiscard]] std::vector<Backlog*> owed(std::uint64_t number, const Message& message) const;
  void consider(std::uint64_t number, const MessagePtr& message);
  void catch_up();
  void flush();
  void erase_unneeded();

  static constexpr std::uint64_t idle = UINT64_MAX;

  Broker& broker_;
  const std::size_t copies_max_ = broker_.context.settings.number("mqtt.queued_max");
  const std::size_t bytes_max_ = broker_.context.settings.number("mqtt.queued_bytes_max");
  bool active_ = false, reading_ = false;
  std::map<std::string, Backlog> backlogs_;
  FilterTree tree_;
  std::uint64_t next_ = idle;  // the first event that was not checked for all offline sessions
  std::map<std::uint64_t, std::size_t> sizes_;  // of the copies, by number
  std::size_t bytes_ = 0, unwritten_bytes_ = 0, batch_bytes_ = 0;
  std::vector<TableChange> batch_;
  std::uint64_t swept_ = 0;  // erase_unneeded() goes on behind this number
};

}  // namespace boato::gateway::mqtt
