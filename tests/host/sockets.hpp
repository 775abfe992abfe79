// SPDX-License-Identifier: Apache-2.0
// Plain connections to a peer, and the metrics that show what it did with them.
#pragma once

#include <boato/peer.hpp>

#include "node/host/base/addresses.hpp"
#include "node/util/file_handle.hpp"

#include <gtest/gtest.h>

#include <netinet/in.h>

namespace boato {

inline int connect_to(const std::string& address) {
  const auto endpoint = parse_endpoint(address);
  const SocketAddress target = to_socket(*endpoint->address);
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  EXPECT_EQ(::connect(fd, target.get(), target.size), 0);
  return fd;
}

inline double metric(const Peer& peer, std::string_view name) {
  double sum = 0;
  for (const Metric& each : peer.metrics())
    if (each.name == name) sum += each.value;
  return sum;
}

}  // namespace boato
