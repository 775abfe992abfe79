// SPDX-License-Identifier: Apache-2.0
// Tells which of many descriptors are readable, at a cost that does not depend on their number.
#pragma once

#include "node/util/file_handle.hpp"

#include <sys/epoll.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

class ReadySet {
 public:
  // False: a descriptor is missing, or the kernel has no room.
  [[nodiscard]] bool add(int fd, std::int64_t id) const {
    epoll_event event{EPOLLIN, {.u64 = static_cast<std::uint64_t>(id)}};
    return ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) == 0 || errno == EEXIST;
  }
  void remove(int fd) const { ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr); }
  // Readable while ready() is not empty.
  [[nodiscard]] int fd() const { return epoll_.get(); }
  // Successive calls take turns if many descriptors are readable.
  [[nodiscard]] std::vector<std::int64_t> ready() const {
    std::array<epoll_event, 64> events{};
    const int count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
    std::vector<std::int64_t> ids;
    for (const epoll_event& event : std::span{events}.first(count > 0 ? static_cast<std::size_t>(count) : 0))
      ids.push_back(static_cast<std::int64_t>(event.data.u64));
    return ids;
  }

 private:
  FileHandle epoll_{::epoll_create1(EPOLL_CLOEXEC)};
};

}  // namespace boato
