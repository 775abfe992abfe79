// SPDX-License-Identifier: Apache-2.0
#include "node/server/base/passed_files.hpp"

#include <sys/socket.h>

#include <array>
#include <cstring>

namespace boato {
namespace {

struct DescriptorMessage {
  explicit DescriptorMessage(std::span<char> buffer) : data{buffer.data(), buffer.size()} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  iovec data;
  msghdr header{};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(PassedFiles::count_max * sizeof(int))> control{};
};

}  // namespace

bool PassedFiles::send(int socket, std::span<const int> descriptors) {
  std::array line{'\n'};
  DescriptorMessage message{line};
  cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (rights == nullptr || descriptors.size() > count_max) return false;
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(descriptors.size_bytes());
  std::memcpy(CMSG_DATA(rights), descriptors.data(), descriptors.size_bytes());
  return ::sendmsg(socket, &message.header, MSG_NOSIGNAL) == 1;
}

ssize_t PassedFiles::receive(int socket, std::span<char> buffer) {
  DescriptorMessage message{buffer};
  const ssize_t got = ::recvmsg(socket, &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  const cmsghdr* rights = got > 0 ? CMSG_FIRSTHDR(&message.header) : nullptr;
  if (rights == nullptr || rights->cmsg_level != SOL_SOCKET || rights->cmsg_type != SCM_RIGHTS) return got;
  files_.clear();
  for (std::size_t offset = 0; CMSG_LEN(offset) < rights->cmsg_len; offset += sizeof(int)) {
    int descriptor = -1;
    std::memcpy(&descriptor, CMSG_DATA(rights) + offset, sizeof descriptor);
    files_.emplace_back(descriptor);
  }
  return got;
}

}  // namespace boato
