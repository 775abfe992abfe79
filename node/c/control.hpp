// SPDX-License-Identifier: Apache-2.0
// Serves the control protocol for an embedded peer. Its threads start with the first client. Any thread.
#pragma once

#include "node/server/hub/hub.hpp"
#include "node/server/socket/client_scheduler.hpp"
#include "node/util/file_handle.hpp"

#include <mutex>
#include <optional>

namespace boato::c {

class Control {
 public:
  // Reads what the requests need from the peer's options, and directs the peer's log into a history.
  [[nodiscard]] static HubOwner owner_for(Options& options);

  Control(Peer& peer, HubOwner owner);

  // Errors: closed, too_large (no file descriptor is left).
  [[nodiscard]] Result<FileHandle> connect();
  // Ends all clients. It waits for the requests that are running.
  void stop();

 private:
  Hub hub_;
  std::mutex mutex_;
  std::optional<ClientScheduler> scheduler_;  // guarded by mutex_, as is the next
  bool stopped_ = false;
};

}  // namespace boato::c
