// SPDX-License-Identifier: Apache-2.0
// A non-blocking UDP socket in one IP multicast group. Its datagrams do not cross a router.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/strong.hpp"

#include <optional>
#include <span>

namespace boato {

class GroupSocket {
 public:
  // Other processes of this host may use the same group and port.
  explicit GroupSocket(const Address& group);
  ~GroupSocket();
  GroupSocket(const GroupSocket&) = delete;
  GroupSocket& operator=(const GroupSocket&) = delete;

  [[nodiscard]] int error() const { return error_; }  // errno if the socket could not be opened, or 0
  // `interface` is an interface index. Both ignore a failure, because interfaces come and go.
  void join(unsigned interface) const;
  void send(unsigned interface, Bytes datagram) const;
  // Empty if no datagram waits.
  [[nodiscard]] std::optional<Bytes> receive(std::span<std::byte> buffer) const;

 private:
  Address group_;
  int fd_ = -1;
  int error_ = 0;
};

}  // namespace boato
