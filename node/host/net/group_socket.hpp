// SPDX-License-Identifier: Apache-2.0
// A non-blocking UDP socket in one IP multicast group. Its datagrams do not cross a router.
#pragma once

#include <boato/types.hpp>

#include "node/util/file_handle.hpp"
#include "overlay/base/strong.hpp"

#include <optional>
#include <set>
#include <span>
#include <vector>

namespace boato {

class GroupSocket {
 public:
  // Other processes of this host may use the same group and port.
  explicit GroupSocket(const Address& group);
  ~GroupSocket();
  GroupSocket(const GroupSocket&) = delete;
  GroupSocket& operator=(const GroupSocket&) = delete;

  [[nodiscard]] int error() const { return error_; }  // errno if the socket could not be opened, or 0
  // Is a member of the group on exactly these interfaces, given by their indexes. False: the process lacks
  // descriptors or memory for some of them.
  [[nodiscard]] bool join(const std::set<unsigned>& interfaces);
  // It ignores a failure, because interfaces come and go.
  void send(unsigned interface, Bytes datagram) const;
  // Empty if no datagram waits.
  [[nodiscard]] std::optional<Bytes> receive(std::span<std::byte> buffer) const;

 private:
  Address group_;
  int fd_ = -1;
  int error_ = 0;
  std::vector<FileHandle> members_;
};

}  // namespace boato
