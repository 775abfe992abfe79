// SPDX-License-Identifier: Apache-2.0
// The receivers of a topic, grouped by site. The forwarding tree of a site uses only that site's ring.
#pragma once

#include "overlay/roster/roster.hpp"

#include <map>
#include <span>
#include <vector>

namespace boato {

class SiteRings {
 public:
  // `receivers` belong to the roster.
  void follow(const Roster& roster, std::span<const RingMember> receivers, const PeerId& self) {
    if (revision_ == roster.revision()) return;
    revision_ = roster.revision();
    rings_.clear();
    in_use_ = false;
    own_ = 0;
    if (roster.census().at_sites == 0) return;
    if (const MemberRecord* own = roster.find(self)) own_ = own->site;
    rings_.try_emplace(own_);
    for (const RingMember& member : receivers) rings_[member.record->site].push_back(member);
    in_use_ = roster.census().older == 0 && rings_.size() > 1 && rings_.size() <= sites_max;
  }

  // Whether routes split by site first.
  [[nodiscard]] bool in_use() const { return in_use_; }
  [[nodiscard]] wire::Site own() const { return own_; }
  // It is empty if no member has a site.
  [[nodiscard]] const std::map<wire::Site, std::vector<RingMember>>& all() const { return rings_; }

 private:
  // The root sends one copy to each site, so more sites would overload it.
  static constexpr std::size_t sites_max = 64;

  std::map<wire::Site, std::vector<RingMember>> rings_;
  std::uint64_t revision_ = 0;
  wire::Site own_ = 0;
  bool in_use_ = false;
};

}  // namespace boato
