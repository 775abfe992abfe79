// SPDX-License-Identifier: Apache-2.0
// Lets the embedder of an Engine watch it, for logs, metrics and inspection. Loop thread only.
#pragma once

#include "node/engine/base/ports.hpp"
#include "overlay/peer_core.hpp"

namespace boato {

class EngineObserver : public Port {
 public:
  virtual void on_notice(Time /*now*/, const TopicNotice& /*notice*/) {}
  virtual void on_dial(Time /*now*/, const DialWish& /*wish*/) {}
  virtual void on_note(const Note& /*note*/) {}
  virtual void on_drop(Time /*now*/, const Drop& /*drop*/) {}
  // The peer stops although these topics need it.
  virtual void on_stop(std::span<const StopRisk> /*risks*/) {}
  // A message that is for none of the engine's services. False: it is not for the observer either.
  virtual bool on_direct(Time /*now*/, const DirectMessage& /*message*/) { return false; }
  // It is called once in each turn, and may call the core.
  virtual void step(Time /*now*/) {}
  [[nodiscard]] virtual Time next_deadline() const { return never; }
};

}  // namespace boato
