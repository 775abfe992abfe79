// SPDX-License-Identifier: Apache-2.0
// Looks after the sessions without a connection: it publishes delayed wills, and erases the sessions that
// have expired or whose user was removed.
// A session is the duty of its last gateway, or of the live gateway with the lowest ID if that one is gone.
#pragma once

#include "node/gateway/mqtt/session/registry.hpp"

namespace boato::gateway::mqtt {

class Reaper {
 public:
  Reaper(Broker& broker, const Registry& registry);

  // It must be called each second.
  void sweep();

 private:
  struct Summary {
    PeerId owner;
    bool online = false;
    WallTime due;
    std::string user;
  };
  [[nodiscard]] bool has_failed(const PeerId& gateway);
  void reap(const std::string& client);
  void publish_will(const std::string& client, Record record, std::uint64_t version);
  // Saves or erases the record, unless its entry has changed since `version`.
  void finish(const std::string& client, const Record& record, std::uint64_t version);

  Broker& broker_;
  const Registry& registry_;
  std::map<std::string, Summary> summaries_;
  std::set<std::string> reaping_;
  std::map<PeerId, std::chrono::steady_clock::time_point> missing_since_;
  Loop::Handle next_due_;
};

}  // namespace boato::gateway::mqtt
