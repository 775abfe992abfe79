// SPDX-License-Identifier: Apache-2.0
#include "node/server/process/start_wait.hpp"

#include "node/util/system_fault.hpp"

#include <poll.h>

#include <csignal>

namespace boato {

Remedy remedy_for(const Error& error) {
  switch (cause_of(error)) {
    case ENOSPC:
    case EDQUOT:
    case ENODEV:
    case EBUSY: return Remedy::wait;
    case EADDRINUSE:
    case EADDRNOTAVAIL:
    case EWOULDBLOCK:
    case EIO:
    case ENFILE:
    case ENOMEM:
    case ENOBUFS: return Remedy::retry;
    default: return Remedy::edit;
  }
}

bool StartWait::pause(std::chrono::milliseconds time, const std::string& reason) {
  const auto now = std::chrono::steady_clock::now();
  if (reported_.empty() || now - reported_at_ >= std::chrono::seconds{reason == reported_ ? 10 : 1}) {
    reported_at_ = now;
    reported_ = reason;
    log_.line("warn", event_, Json{{"reason", reason}});
    notifier_.send("EXTEND_TIMEOUT_USEC=60000000\nSTATUS=" + reason.substr(0, reason.find('\n')));
  }
  pollfd polled{signals_.fd(), POLLIN, 0};
  ::poll(&polled, 1, static_cast<int>(time.count()));
  const int signal = signals_.take();
  return signal != SIGINT && signal != SIGTERM;
}

}  // namespace boato
