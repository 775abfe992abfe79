// SPDX-License-Identifier: Apache-2.0
// The waker port of a peer that runs on a libuv loop.
#pragma once

#include "node/engine/base/ports.hpp"
#include "node/host/base/loop_lender.hpp"
#include "node/loop/inbox.hpp"

namespace boato {

class HostWaker final : public WakerPort {
 public:
  bool post(Task task) override { return inbox.post(std::move(task)); }
  void wake() override { inbox.wake(); }
  void wake_here() override {
    if (!loop.borrow()) inbox.wake();
  }
  [[nodiscard]] std::shared_ptr<ReadyFlag> make_flag() override;

  Inbox inbox;
  LoopLender loop;
};

}  // namespace boato
