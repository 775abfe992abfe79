// SPDX-License-Identifier: Apache-2.0
// Peers that have sent a bad signature. Each offence doubles a peer's ban, up to 64 times the first one.
// Bans are local: they are neither stored nor spread.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <map>

namespace boato {

class BanList {
 public:
  explicit BanList(Duration first) : first_{first} {}

  // An offence during a ban changes nothing: one link can deliver several bad frames before it closes.
  void add(Time now, const PeerId& peer) {
    if (holds(now, peer)) return;
    if (bans_.size() >= peers_max && !bans_.contains(peer))
      bans_.erase(std::ranges::min_element(bans_, {}, [](const auto& entry) { return entry.second.until; }));
    Ban& ban = bans_[peer];
    ban.until = now + first_ * (1 << std::min(ban.offences++, doublings_max));
  }
  [[nodiscard]] bool holds(Time now, const PeerId& peer) const {
    const auto at = bans_.find(peer);
    return at != bans_.end() && now < at->second.until;
  }

 private:
  static constexpr std::size_t peers_max = 4096;
  static constexpr unsigned doublings_max = 6;
  struct Ban {
    Time until{};
    unsigned offences = 0;
  };

  Duration first_;
  std::map<PeerId, Ban> bans_;
};

}  // namespace boato
