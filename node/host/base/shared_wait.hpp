// SPDX-License-Identifier: Apache-2.0
// Two threads wait for one descriptor, and its events wake only one of them. That is the deputy while it
// waits, and otherwise the owner.
#pragma once

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <cstdint>

namespace boato {

class SharedWait {
 public:
  explicit SharedWait(int watched) : watched_{watched} {
    is_open_ = deputy_bell_ >= 0 && control(EPOLL_CTL_ADD, owner_bell_, EPOLLIN | EPOLLET) &&
               control(EPOLL_CTL_ADD, watched_, EPOLLIN);
  }
  ~SharedWait() {
    for (const int fd : {epoll_, owner_bell_, deputy_bell_})
      if (fd >= 0) ::close(fd);
  }
  SharedWait(const SharedWait&) = delete;
  SharedWait& operator=(const SharedWait&) = delete;

  [[nodiscard]] bool is_open() const { return is_open_; }

  void wait_as_owner(int timeout_ms) const {
    std::array<epoll_event, 2> events{};
    ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), timeout_ms);
  }
  // Calls `on_ready` if the descriptor has events. The owner gets those that are left afterwards.
  template <class OnReady>
  void wait_as_deputy(const OnReady& on_ready) const {
    static_cast<void>(control(EPOLL_CTL_MOD, watched_, 0));
    std::array<pollfd, 2> events{{{deputy_bell_, POLLIN, 0}, {watched_, POLLIN, 0}}};
    ::poll(events.data(), events.size(), -1);
    if (eventfd_t rings = 0; events[0].revents != 0)
      ::eventfd_read(deputy_bell_, &rings);
    else if (events[1].revents != 0)
      on_ready();
    static_cast<void>(control(EPOLL_CTL_MOD, watched_, EPOLLIN));
  }

  // These end the present wait, or else the next one.
  void wake_owner() const { ::eventfd_write(owner_bell_, 1); }
  void wake_deputy() const { ::eventfd_write(deputy_bell_, 1); }

 private:
  [[nodiscard]] bool control(int operation, int fd, std::uint32_t events) const {
    epoll_event event{events, {}};
    return ::epoll_ctl(epoll_, operation, fd, &event) == 0;
  }

  const int watched_;
  const int epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  const int owner_bell_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  const int deputy_bell_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  bool is_open_ = false;
};

}  // namespace boato
