// SPDX-License-Identifier: Apache-2.0
// A waker for tests that drive parts of the engine by hand.
#pragma once

#include "node/engine/base/ports.hpp"

namespace boato {

class IdleWaker final : public WakerPort {
 public:
  bool post(Task /*task*/) override { return false; }
  void wake() override {}
  [[nodiscard]] std::shared_ptr<ReadyFlag> make_flag() override { return nullptr; }
};

}  // namespace boato
