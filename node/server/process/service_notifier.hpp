// SPDX-License-Identifier: Apache-2.0
// Tells systemd that the node is ready, alive and stopping (sd_notify). It does nothing without
// NOTIFY_SOCKET.
#pragma once

#include "node/util/file_handle.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <thread>

namespace boato {

class ServiceNotifier {
 public:
  ServiceNotifier();

  // If systemd asks for a watchdog, a thread calls `probe` before each sign of life. It must block if the
  // node hangs.
  void start_watchdog(std::function<void()> probe);
  void send(std::string_view assignments) const;

 private:
  std::string path_;
  FileHandle socket_;
  std::jthread watchdog_;
};

}  // namespace boato
