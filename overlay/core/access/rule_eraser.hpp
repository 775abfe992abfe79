// SPDX-License-Identifier: Apache-2.0
// Erases expired grants once that is safe (docs/design/access.md). Each peer decides for itself, and tells
// nobody. Denials and allowances are never erased.
#pragma once

#include "overlay/core/access/rule_sync.hpp"

#include <set>

namespace boato {

class RuleEraser {
 public:
  RuleEraser(PeerContext& peer, RuleSync& sync) : peer_{peer}, sync_{sync} {}

  // Grants that have ended before this wall-clock time have lapsed.
  [[nodiscard]] std::uint64_t horizon_us(Time now) const;
  // Whether the subject's grants have lapsed, and nothing here needs them.
  [[nodiscard]] bool is_erasable(Time now, const PeerId& subject) const;
  // An erasable grant has arrived. A record that needs it may be close behind.
  void postpone(Time now);
  // True: this peer may have erased a grant that it needs now, so it should compare its table again.
  [[nodiscard]] bool sweep(Time now);

 private:
  [[nodiscard]] bool is_needed(const PeerId& subject) const;
  // True: there is a new one without a grant.
  bool find_queue_creators();

  PeerContext& peer_;
  RuleSync& sync_;
  std::set<PeerId> queue_creators_;
  Time due_ = never;                    // never: there was no sweep yet
  std::uint64_t erased_before_us_ = 0;  // the highest horizon at which a sweep has erased a grant
};

}  // namespace boato
