// SPDX-License-Identifier: Apache-2.0
// The current addresses of one configured endpoint. Loop thread only.
#pragma once

#include "node/host/base/addresses.hpp"

#include <memory>
#include <string>
#include <vector>

namespace boato {

// A name is looked up on a detached thread. getaddrinfo cannot be cancelled, and a thread of the loop's pool
// would delay both the end of the loop and the pool's other work.
class HostName {
 public:
  explicit HostName(Endpoint endpoint);

  // Starts a lookup, unless the endpoint is an IP address, or the last lookup is running or under 1 s old.
  void refresh(Time now);
  // Takes the result of a finished lookup. True: the addresses have changed. A failure keeps the old ones.
  bool poll();

  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }
  [[nodiscard]] const std::vector<Address>& addresses() const { return addresses_; }
  [[nodiscard]] const std::string& error() const { return error_; }  // of the last lookup

 private:
  struct Lookup;

  Endpoint endpoint_;
  std::vector<Address> addresses_;
  std::string error_;
  std::shared_ptr<Lookup> lookup_;
  Time not_before_{};
};

}  // namespace boato
