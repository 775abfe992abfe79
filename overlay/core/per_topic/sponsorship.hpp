// SPDX-License-Identifier: Apache-2.0
// What a leaf and a parent remember of each other in one topic.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace boato {

// At a leaf.
struct SponsorRequest {
  LinkId parent;  // that has got LEAF_JOIN
  std::uint8_t wishes = 0;
  Time retry_at{};
  bool wants_leaves = false, has_leaves = false;  // in its roster
};

// At a parent.
struct SponsoredLeaves {
  struct Leaf {
    LinkId link;
    std::uint8_t wishes = 0;
    EventRef entry;  // until the leaf is admitted
  };
  std::map<PeerId, Leaf> all;
  std::set<PeerId> waiting;  // for the topic to become ready here
  std::set<PeerId> changed;  // members of which the leaves have not been told
  Time stay_until{};         // The events in the cache serve a leaf that returns.

  [[nodiscard]] bool name_topic() const {
    return std::ranges::any_of(
        all, [](const auto& leaf) { return (leaf.second.wishes & wire::leaf_names_topic) != 0; });
  }
};

}  // namespace boato
