// SPDX-License-Identifier: Apache-2.0
// The user of the process at the other end of a Unix socket, as the kernel reports it.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <optional>

namespace boato {

[[nodiscard]] inline std::optional<uid_t> user_at(int fd) {
  ucred who{};
  socklen_t size = sizeof who;
  return ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 ? std::optional{who.uid} : std::nullopt;
}

[[nodiscard]] inline bool same_user_or_root(int fd) {
  const std::optional<uid_t> user = user_at(fd);
  return user == ::geteuid() || user == uid_t{0};
}

}  // namespace boato
