// SPDX-License-Identifier: Apache-2.0
// Looks after the sessions without a connection: it publishes delayed wills, and erases the sessions that
// have expired or whose user was removed.
// A session is the duty of its last gateway, or of the live gateway with the lowest ID if that one is gone.
#pragma once

#include "node/gateway/mqtt/session/opener.hpp"

namespace boato::gateway::mqtt {

class Reaper {
 public:
  Reaper(Broker& broker, Closer& closer, const Opener& opener);

  void on_second();

 private:
  struct Summary {
    PeerId owner;
    bool is_closed = false;
    WallTime due;
    std::string user;
  };
  [[nodiscard]] bool is_suspect(const PeerId& gateway);
  void count_absences();
  void sweep();

  Broker& broker_;
  Closer& closer_;
  const Opener& opener_;
  std::map<std::string, Summary> summaries_;
  // The seconds since its last save in which this gateway had a quorum and missed that one.
  std::map<PeerId, int> absences_;
  bool counting_ = false;
  Loop::Handle next_due_;
};

}  // namespace boato::gateway::mqtt
