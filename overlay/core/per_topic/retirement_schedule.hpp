// SPDX-License-Identifier: Apache-2.0
// When StreamRetirer next searches one topic for finished streams.
#pragma once

#include "overlay/base/strong.hpp"

namespace boato {

class RetirementSchedule {
 public:
  // A search that is already planned keeps its time.
  void plan_search(Time at) {
    if (search_at_ == never) search_at_ = at;
  }
  // True: the planned search is due, and is no longer planned.
  bool take_search(Time now) {
    if (search_at_ > now) return false;
    search_at_ = never;
    return true;
  }
  [[nodiscard]] Time next_deadline() const { return search_at_; }

  // A full stream set causes an unplanned search, which pauses after it has failed.
  [[nodiscard]] bool may_make_room(Time now) const { return now >= paused_until_; }
  void pause_making_room(Time until) { paused_until_ = until; }

 private:
  Time search_at_ = never;
  Time paused_until_{};
};

}  // namespace boato
