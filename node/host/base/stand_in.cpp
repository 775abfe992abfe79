// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/stand_in.hpp"

#include <chrono>

namespace boato {
namespace {

constexpr auto stand_in_looks_every = std::chrono::milliseconds{10};
constexpr unsigned quiet_looks_max = 10;

}  // namespace

StandIn::~StandIn() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  woken_.notify_one();
  thread_.join();
}

void StandIn::leave() {
  ++moves_;
  if (!asleep_) return;
  const std::lock_guard lock{mutex_};
  woken_.notify_one();
}

void StandIn::run() {
  std::unique_lock lock{mutex_};
  for (unsigned quiet_looks = 0; !stopping_;) {
    const std::uint64_t seen = moves_;
    if (woken_.wait_for(lock, stand_in_looks_every, [this] { return stopping_; })) return;
    quiet_looks = moves_ == seen ? quiet_looks + 1 : 0;
    if (seen % 2 == 1) {
      lock.unlock();
      while (moves_ == seen) step_();
      lock.lock();
    } else if (quiet_looks >= quiet_looks_max) {
      asleep_ = true;
      woken_.wait(lock, [&] { return stopping_ || moves_ != seen; });
      asleep_ = false;
    }
  }
}

}  // namespace boato
