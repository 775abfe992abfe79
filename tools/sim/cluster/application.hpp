// SPDX-License-Identifier: Apache-2.0
// A service that runs on one simulated process, in place of the world's own topics and their oracle.
// All times are of the peer's own clock.
#pragma once

#include "overlay/effects/effects.hpp"

namespace boato::sim {

class Application {
 public:
  Application() = default;
  Application(const Application&) = delete;
  Application& operator=(const Application&) = delete;
  virtual ~Application() = default;

  // These functions must not call the core.
  virtual void on_delivery(Time now, const Delivery& delivery) = 0;
  virtual void on_notice(const TopicNotice& notice) = 0;
  virtual void on_ordered(Time now, const OrderedNotice& ordered) = 0;
  // False: the world's own checker judges the receipt.
  virtual bool on_taken(const TakenNotice& /*taken*/) { return false; }

  virtual void run(Time now) = 0;
  [[nodiscard]] virtual Time next_deadline() const = 0;
  // The peer is about to leave the overlay. The application does not run afterwards.
  virtual void finish(Time now) = 0;
  // The process is about to end.
  virtual void on_end() = 0;
};

}  // namespace boato::sim
