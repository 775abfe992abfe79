// SPDX-License-Identifier: Apache-2.0
#include "node/server/process/service_notifier.hpp"

#include "node/util/units.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <condition_variable>
#include <cstdlib>
#include <mutex>

namespace boato {

ServiceNotifier::ServiceNotifier() {
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr) return;
  path_ = path;
  if (path_.starts_with('@')) path_.front() = '\0';  // an abstract socket
  socket_ = FileHandle{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
}

void ServiceNotifier::start_watchdog(std::function<void()> probe) {
  const char* timeout = std::getenv("WATCHDOG_USEC");
  const Duration interval = bounded(
      Duration{static_cast<Duration::rep>(parse_count(timeout == nullptr ? "" : timeout).value_or(0) / 3)});
  if (!socket_ || interval == Duration{0}) return;
  watchdog_ = std::jthread{[this, interval, probe = std::move(probe)](const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any unsignalled;
    for (std::unique_lock lock{mutex}; !stop.stop_requested();
         unsignalled.wait_for(lock, stop, interval, [] { return false; })) {
      probe();
      send("WATCHDOG=1");
    }
  }};
}

void ServiceNotifier::send(std::string_view assignments) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (!socket_ || path_.size() >= sizeof address.sun_path) return;
  path_.copy(static_cast<char*>(address.sun_path), path_.size());
  ::sendto(socket_.get(), assignments.data(), assignments.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&address),
           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path_.size()));
}

}  // namespace boato
