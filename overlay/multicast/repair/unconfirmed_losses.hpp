// SPDX-License-Identifier: Apache-2.0
// The last events of an ended publisher may have reached a single member, which no longer holds them. Its
// word alone moves no frontier, so anti-entropy does not spread it. A member that has searched for such
// events in vain therefore reports a gap with a period, and passes the claim on as a rumour.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"

#include <map>
#include <utility>

namespace boato {

class UnconfirmedLosses {
 public:
  explicit UnconfirmedLosses(const MulticastContext& context) : context_{context} {}

  // False: the publisher is present, and would have confirmed a true claim.
  bool add(StreamTag stream, Seq upto, Effects& fx);
  [[nodiscard]] bool has(StreamTag stream, Seq upto) const {
    const auto at = losses_.find(stream);
    return at != losses_.end() && upto <= at->second;
  }
  // True once after a new loss.
  [[nodiscard]] bool take_unreported() { return std::exchange(is_unreported_, false); }

 private:
  const MulticastContext& context_;
  std::map<StreamTag, Seq> losses_;
  bool is_unreported_ = false;
};

}  // namespace boato
