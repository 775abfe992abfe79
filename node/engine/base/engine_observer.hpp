// SPDX-License-Identifier: Apache-2.0
// Lets the embedder of an Engine watch it, for logs, metrics and inspection. Loop thread only.
#pragma once

#include "node/engine/base/ports.hpp"
#include "overlay/peer_core.hpp"

namespace boato {

namespace queue {
struct Changes;
struct Context;
struct LogEvent;
class State;
}  // namespace queue

class EngineObserver : public Port {
 public:
  virtual void on_notice(Time /*now*/, const TopicNotice& /*notice*/) {}
  virtual void on_dial(Time /*now*/, const DialWish& /*wish*/) {}
  virtual void on_note(const Note& /*note*/) {}
  virtual void on_drop(Time /*now*/, const Drop& /*drop*/) {}
  // A keeper on this peer has applied an event of its queue's log. `state` includes the event.
  virtual void on_queue_event(const queue::Context& /*context*/, const queue::State& /*state*/,
                              const queue::LogEvent& /*event*/, const queue::Changes& /*changes*/) {}
  // `warning` is the name of a log line. Unlike the log, this call has no rate limit.
  virtual void on_queue_warning(const std::string& /*topic*/, std::string_view /*warning*/) {}
  // The peer stops although these topics need it.
  virtual void on_stop(std::span<const StopRisk> /*risks*/) {}
  // A message that is for none of the engine's services. False: it is not for the observer either.
  virtual bool on_direct(Time /*now*/, const DirectMessage& /*message*/) { return false; }
  // It is called once in each turn, and may call the core.
  virtual void step(Time /*now*/) {}
  [[nodiscard]] virtual Time next_deadline() const { return never; }
};

}  // namespace boato
