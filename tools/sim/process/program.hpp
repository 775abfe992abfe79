// SPDX-License-Identifier: Apache-2.0
// What a simulated process runs on its engine. It knows its peer through the calls of node/engine/api.
#pragma once

#include "node/engine/api/calls.hpp"

#include <memory>
#include <vector>

namespace boato::sim {

class Program {
 public:
  explicit Program(PeerCommon& peer) : peer_{peer} {}
  virtual ~Program() = default;
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // The end of the process cancels it.
  virtual Async<> run() = 0;
  // The process is about to end, and its core still exists.
  virtual void on_end() {}

 protected:
  Async<> sleep(Duration span) { return peer_.engine->calls().sleep_until(deadline_after(peer_, span)); }

  PeerCommon& peer_;
};

using ProgramList = std::vector<std::unique_ptr<Program>>;

}  // namespace boato::sim
