// SPDX-License-Identifier: Apache-2.0
// Holds a node's start until a fault passes, and says meanwhile what it waits for.
#pragma once

#include "node/server/process/service_notifier.hpp"
#include "node/util/log.hpp"
#include "node/util/signals.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

// What must happen before a start that has failed can succeed.
enum class Remedy : std::uint8_t {
  edit,   // of the configuration or of a file
  wait,   // for disk space, a volume, or a lock on the store
  retry,  // by the supervisor or the user: the cause may pass, or be a second node that was started by
          // mistake
};
[[nodiscard]] Remedy remedy_for(const Error& error);

class StartWait {
 public:
  // `event` names the log line.
  StartWait(std::string_view event, Log& log, const ServiceNotifier& notifier, Signals& signals)
      : event_{event}, log_{log}, notifier_{notifier}, signals_{signals} {}

  // Call it between attempts. It reports a new reason, and repeats it every 10 s. False: INT or TERM has
  // come.
  [[nodiscard]] bool pause(std::chrono::milliseconds time, const std::string& reason);

 private:
  std::string_view event_;
  Log& log_;
  const ServiceNotifier& notifier_;
  Signals& signals_;
  std::string reported_;
  std::chrono::steady_clock::time_point reported_at_;
};

}  // namespace boato
