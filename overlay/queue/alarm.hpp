// SPDX-License-Identifier: Apache-2.0
// The time at which a keeper or a client runs next. It keeps the service's agenda current.
#pragma once

#include "overlay/queue/context.hpp"

namespace boato::queue {

class Alarm {
 public:
  Alarm(const Context& context, Time time) : context_{context} { set(time); }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;
  ~Alarm() { set(never); }

  void set(Time time) {
    if (std::exchange(time_, time) == time || !context_.agenda) return;
    if (time == never)
      context_.agenda->remove(context_.tag);
    else
      context_.agenda->set(context_.tag, time);
  }
  void set_no_later(Time time) { set(std::min(time_, time)); }
  [[nodiscard]] Time time() const { return time_; }

 private:
  const Context& context_;
  Time time_ = never;
};

}  // namespace boato::queue
