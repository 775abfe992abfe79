// SPDX-License-Identifier: Apache-2.0
// What the application's threads share with a peer that runs in a Host: the engine's part, and the host's
// ports.
#pragma once

#include "node/engine/topics/peer_common.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/delivery_thread.hpp"
#include "node/host/base/host_waker.hpp"

namespace boato {

struct HostCommon : PeerCommon {
  HostCommon(const std::shared_ptr<HostWaker>& host_waker, const std::shared_ptr<DeliveryThread>& thread)
      : PeerCommon{std::make_shared<SystemClock>(), host_waker, thread},
        inbox{host_waker->inbox},
        loop{host_waker->loop},
        delivery_thread{thread} {}

  Inbox& inbox;
  LoopLender& loop;
  const std::shared_ptr<DeliveryThread> delivery_thread;
  std::vector<std::string> addresses;
};

}  // namespace boato
