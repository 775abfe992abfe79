// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/group_socket.hpp"

#include "node/host/base/addresses.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace boato {

GroupSocket::GroupSocket(const Address& group) : group_{group} {
  // Binding an IPv6 group of link scope would tie the socket to one interface.
  const SocketAddress local = to_socket(is_v4(group) ? group : Address{{}, group.port});
  fd_ = ::socket(local.storage.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  const int on = 1;
  if (fd_ >= 0 && ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
      (is_v4(group) || ::setsockopt(fd_, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on) == 0) &&
      ::bind(fd_, local.get(), local.size) == 0)
    return;
  error_ = errno;
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

GroupSocket::~GroupSocket() {
  if (fd_ >= 0) ::close(fd_);
}

// Linux allows a socket only 20 memberships, and counts those of deleted interfaces too. It passes a group's
// datagrams to every socket on their port, so other sockets can hold the memberships.
bool GroupSocket::join(const std::set<unsigned>& interfaces) {
  if (fd_ < 0) return true;
  group_req request{};
  request.gr_group = to_socket(group_).storage;
  const auto fits = [&](const FileHandle& member) {
    return member && (::setsockopt(member.get(), is_v4(group_) ? int{IPPROTO_IP} : int{IPPROTO_IPV6},
                                   MCAST_JOIN_GROUP, &request, sizeof request) == 0 ||
                      (errno != ENOBUFS && errno != ENOMEM));
  };
  std::vector<FileHandle> members;
  for (const unsigned interface : interfaces) {
    request.gr_interface = interface;
    if (!members.empty() && fits(members.back())) continue;
    if (!fits(members.emplace_back(::socket(request.gr_group.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0))))
      return false;
  }
  members_ = std::move(members);
  return true;
}

// The default hop limit of multicast datagrams is 1.
void GroupSocket::send(unsigned interface, Bytes datagram) const {
  ip_mreqn through{};
  through.imr_ifindex = static_cast<int>(interface);
  const int failed = is_v4(group_)
                         ? ::setsockopt(fd_, IPPROTO_IP, IP_MULTICAST_IF, &through, sizeof through)
                         : ::setsockopt(fd_, IPPROTO_IPV6, IPV6_MULTICAST_IF, &interface, sizeof interface);
  const SocketAddress to = to_socket(group_);
  if (failed == 0) ::sendto(fd_, datagram.data(), datagram.size(), 0, to.get(), to.size);
}

std::optional<Bytes> GroupSocket::receive(std::span<std::byte> buffer) const {
  const auto size = fd_ < 0 ? -1 : ::recv(fd_, buffer.data(), buffer.size(), 0);
  if (size < 0) return std::nullopt;
  return buffer.first(static_cast<std::size_t>(size));
}

}  // namespace boato
