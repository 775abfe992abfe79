// SPDX-License-Identifier: Apache-2.0
// The last events of an ended publisher may have reached a single member, which no longer holds them. Its
// word alone moves no frontier, so anti-entropy does not spread it. A member that has searched for such
// events in vain therefore reports a gap with a period, and passes the claim on as a rumour.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/stream/hearsay.hpp"

#include <map>
#include <utility>

namespace boato {

class UnconfirmedLosses {
 public:
  explicit UnconfirmedLosses(const MulticastContext& context) : context_{context} {}

  // Does nothing if the publisher is present, because it would have confirmed a true claim.
  void add(StreamTag stream, Seq upto, const Hearsay& claims, Effects& fx);
  [[nodiscard]] bool has(StreamTag stream, Seq upto) const {
    const auto at = losses_.find(stream);
    return at != losses_.end() && upto <= at->second.upto;
  }
  // The member has made this claim before, and a search for it has failed. It repeats the claim in every
  // round of anti-entropy, which must not start another search.
  [[nodiscard]] bool repeats(StreamTag stream, const PeerId& member, Seq upto) const;
  // True once after a new loss.
  [[nodiscard]] bool take_unreported() { return std::exchange(is_unreported_, false); }

 private:
  struct Loss {
    Seq upto;
    Hearsay claims;
  };

  const MulticastContext& context_;
  std::map<StreamTag, Loss> losses_;
  bool is_unreported_ = false;
};

}  // namespace boato
