// SPDX-License-Identifier: Apache-2.0
// The predicate that this peer wants for one topic, and the one that its roster entry announces.
// The announced one may be wider for a while, because RosterDriver delays a narrower one.
// Each text is a canonical predicate, interest_everything or interest_nothing.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/roster/member.hpp"

#include <string>
#include <utility>

namespace boato {

class OwnInterest {
 public:
  [[nodiscard]] const std::string& wanted() const { return wanted_; }
  [[nodiscard]] const std::string& announced() const { return announced_; }

  // Cancels a delayed announcement. The caller must call announce() or announce_at() if the texts differ.
  void want(std::string text) {
    wanted_ = std::move(text);
    announce_at_ = never;
  }
  void announce() {
    announced_ = wanted_;
    announce_at_ = never;
  }
  void announce_at(Time at) { announce_at_ = at; }
  void reset(std::string text) {
    want(std::move(text));
    announce();
  }
  [[nodiscard]] Time next_deadline() const { return announce_at_; }

 private:
  std::string wanted_{interest_everything};
  std::string announced_{interest_everything};
  Time announce_at_ = never;
};

}  // namespace boato
