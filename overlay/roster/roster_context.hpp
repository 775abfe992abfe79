// SPDX-License-Identifier: Apache-2.0
// What all classes of one roster machine refer to. The roster is read-only here: a class that changes it
// receives its own reference.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/roster/roster_status.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace boato {

// How an update arrived.
enum class UpdateSource : std::uint8_t {
  broadcast,  // The update is fresh: it came down the tree or up to an aggregator, or this peer issued it.
  page,       // One member sent it directly, mostly after a comparison. It may be old.
};

// Up to this many entries are cheaper to compare than to fetch.
inline constexpr std::size_t roster_few_entries = 128;

struct RosterContext {
  [[nodiscard]] bool linked(const PeerId& peer) const { return links.find(peer) != nullptr; }

  [[nodiscard]] bool routes(const PeerId& peer) const {
    const MemberRecord* member = roster.find(peer);
    return member && !roster.is_leaf(*member);
  }
  // A large roster aggregates its updates. A small one can afford additional dials and comparisons.
  [[nodiscard]] bool large() const { return roster.size() >= config.rush_members; }
  // Leaves neither accuse nor dial, so the cost of a failure depends on the other members only.
  [[nodiscard]] std::size_t routers() const {
    return roster.size() - static_cast<std::size_t>(roster.census().leaves);
  }
  [[nodiscard]] bool many_routers() const { return routers() >= config.rush_members; }

  // A suspect stays listed for about 15 s. Many suspects are left out of comparisons, because each comparison
  // in that time would otherwise end with the same first few hundred of them.
  [[nodiscard]] bool many_suspects() const { return roster.suspects().size() > roster_few_entries; }

  // Returns LinkId{} if no link other than `except` leads to a member.
  [[nodiscard]] LinkId random_member_link(LinkId except = {}) const {
    LinkId found;
    std::uint64_t seen = 0;
    for (const LinkInfo& link : links.all())
      if (link.id != except && routes(link.peer) && rng.below(++seen) == 0) found = link.id;
    return found;
  }

  [[nodiscard]] Duration random_delay(Duration limit) const {
    return Duration{rng.below(static_cast<std::uint64_t>(limit.count()))};
  }

  const RosterConfig& config;
  const TopicId topic;
  const TopicTag tag;
  const Self& self;
  const LinkTable& links;
  const Roster& roster;
  RecordPool& records;
  SlabPool& slabs;
  Rng& rng;  // All classes draw from one generator. Another order of draws changes the simulator's traces.
  RosterStatus& status;
  const std::string_view name;  // of the topic; without it, no pattern entry is valid
};

}  // namespace boato
