// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/acceptor.hpp"

#include "node/host/base/addresses.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/private_descriptors.hpp"
#include "node/util/system_fault.hpp"
#include "overlay/base/text.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace boato {

// This frees the port even if a child that has just been forked has not closed its copy yet.
Acceptor::Listener::~Listener() { ::shutdown(socket.fd(), SHUT_RDWR); }

Result<Address> Acceptor::listen(const Address& address, bool v6_only, OnAccept on_accept) {
  const auto failed = [&](int fd) {
    std::string detail = to_text(address) + ": cannot listen: " + std::strerror(errno);
    if (errno == EADDRINUSE) detail += "; choose another port, or port 0 to pick a free port";
    if (errno == EADDRNOTAVAIL) detail += "; it is not an address of this machine";
    if (errno == EACCES) detail += "; ports below 1024 need privileges, so choose a higher port";
    Error error = caused_by(errno, {Errc::unreachable, std::move(detail)});
    close_private(fd);
    return error;
  };
  SocketAddress target = to_socket(address);
  const int fd = open_private(
      [&] { return ::socket(target.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
  if (fd < 0) return failed(fd);
  const int on = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const int only = v6_only ? 1 : 0;
  if (!is_v4(address)) ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only, sizeof only);
  if (::bind(fd, target.get(), target.size) != 0 || ::listen(fd, 512) != 0) return failed(fd);
  SocketAddress real;
  real.size = sizeof real.storage;
  if (::getsockname(fd, real.get(), &real.size) != 0) return failed(fd);

  auto listener = std::make_unique<Listener>();
  listener->acceptor = this;
  listener->on_accept = std::move(on_accept);
  const bool opened = listener->socket.open(loop_, fd, listener.get(), [](void* owner, int, int) {
    auto* self = static_cast<Listener*>(owner);
    self->acceptor->on_ready(*self);
  });
  if (!opened) return failed(fd);
  listener->socket.watch(UV_READABLE);
  listeners_.push_back(std::move(listener));
  return from_socket(real.get());
}

void Acceptor::on_ready(Listener& listener) {
  for (int i = 0; i < accepts_max; ++i) {
    SocketAddress from;
    from.size = sizeof from.storage;
    const int fd = ::accept4(listener.socket.fd(), from.get(), &from.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      listener.on_accept(fd, from_socket(from.get()));
      continue;
    }
    if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
      ++exhausted_;
      resting_ = true;
      rest_until_ = monotonic_now() + std::chrono::seconds{1};
      for (auto& each : listeners_) each->socket.watch(0);
      return;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) return;
  }
}

void Acceptor::tick(Time now) {
  if (!resting_ || now < rest_until_) return;
  resting_ = false;
  for (auto& each : listeners_) each->socket.watch(UV_READABLE);
}

}  // namespace boato
