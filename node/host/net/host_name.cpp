// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/host_name.hpp"

#include <netdb.h>

#include <algorithm>
#include <atomic>
#include <system_error>
#include <thread>
#include <utility>

namespace boato {

struct HostName::Lookup {
  std::atomic<bool> done{false};  // the thread no longer writes the other members
  std::vector<Address> addresses;
  std::string error;

  void run(const Endpoint& endpoint) {
    constexpr std::size_t found_max = 16;
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int status = ::getaddrinfo(endpoint.host.c_str(), nullptr, &hints, &found); status != 0)
      error = endpoint.text + ": the host name could not be resolved (" + ::gai_strerror(status) + ")";
    for (const addrinfo* at = found; at && addresses.size() < found_max; at = at->ai_next) {
      const Address address{from_socket(at->ai_addr).ip, endpoint.port};
      if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
    }
    if (found) ::freeaddrinfo(found);
    done = true;
  }
};

HostName::HostName(Endpoint endpoint) : endpoint_{std::move(endpoint)} {
  if (endpoint_.address) addresses_.push_back(*endpoint_.address);
}

void HostName::refresh(Time now) {
  if (endpoint_.address || lookup_ || now < not_before_) return;
  not_before_ = now + std::chrono::milliseconds{900};  // a little under the interval of a seed's redials
  auto lookup = std::make_shared<Lookup>();
  try {
    std::thread{[lookup, endpoint = endpoint_] { lookup->run(endpoint); }}.detach();
    lookup_ = std::move(lookup);
  } catch (const std::system_error& failure) {
    error_ = endpoint_.text + ": the host name could not be resolved (" + failure.what() + ")";
  }
}

bool HostName::poll() {
  if (!lookup_ || !lookup_->done) return false;
  const std::shared_ptr<Lookup> lookup = std::exchange(lookup_, nullptr);
  error_ = lookup->error;
  // Name servers rotate their answers, so the order is no change.
  if (lookup->addresses.empty() || std::ranges::is_permutation(lookup->addresses, addresses_)) return false;
  addresses_ = lookup->addresses;
  return true;
}

}  // namespace boato
