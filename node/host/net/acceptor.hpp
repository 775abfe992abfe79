// SPDX-License-Identifier: Apache-2.0
// The addresses this peer listens on. Takes what comes, and when the process has no file descriptors left,
// waits a second instead of spinning.
#pragma once

#include <boato/result.hpp>

#include "node/host/net/connection.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace boato {

class Acceptor {
 public:
  // on_accept takes the descriptor over.
  using OnAccept = std::function<void(int fd, const Address& from)>;
  explicit Acceptor(uv_loop_t* loop) : loop_{loop} {}

  // Binds and listens; the address with its real port. Errors: unreachable (in use, not ours).
  // `v6_only`: another listener takes IPv4 on this port.
  Result<Address> listen(const Address& address, bool v6_only, OnAccept on_accept);
  void tick(Time now);  // a few times per second while is_resting()
  [[nodiscard]] bool is_resting() const { return resting_; }
  void close() { listeners_.clear(); }
  [[nodiscard]] std::uint64_t exhausted() const { return exhausted_; }  // times without descriptors

 private:
  static constexpr int accepts_max = 64;  // per turn
  struct Listener {
    ~Listener();
    Acceptor* acceptor = nullptr;
    OnAccept on_accept;
    PolledSocket socket;
  };
  void on_ready(Listener& listener);

  uv_loop_t* loop_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  bool resting_ = false;
  Time rest_until_{};
  std::uint64_t exhausted_ = 0;
};

}  // namespace boato
