// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/multicast/base/config.hpp"
#include "overlay/multicast/base/site_rings.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/stream/event_cache.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/replica_set.hpp"

#include <span>
#include <string_view>

namespace boato {

// What the parts of one topic's multicast look at. All of it outlives them.
struct MulticastContext {
  const MulticastConfig& config;
  const Self& self;
  const LinkTable& links;
  const Roster& roster;
  StreamSet& streams;
  EventCache& cache;
  SlabPool& slabs;
  TopicTag tag;
  TopicId id;
  TopicSlot slot;
  std::string_view name;
  bool reliable = true;
  const wire::ReplicaSet* replicas = nullptr;  // of a topic that has some
  const KeptStreams* kept = nullptr;           // this peer is one of them
  bool by_interest = true;                     // events may go to those alone that want them
  bool to_all = false;                         // to members that only publish as well
  bool centralised = false;                    // to the voters alone, who hand them on with their numbers
  bool causal = false;                         // events name what they come after
  Duration retention{0};                       // wire::retention_in_caches
  const Time* isolated_until = nullptr;        // until then the peer may be cut off from its overlay
  const bool* cut_off = nullptr;               // the peer's last neighbour has fallen silent
  StreamTag own_tag{};                         // of the stream that this peer publishes; set by Multicast
  bool decided = false;                        // voters commit the events
  bool on_disk = false;                        // the replicas keep their events over a restart
  Duration retain_for{0};                      // the age limit of the contract; 0: none
  Signing signing = Signing::publisher;
  bool fifo = false;          // An event waits for the earlier ones of its stream.
  mutable SiteRings rings{};  // read it through sites()
  // The delivery queues must be told which events were filtered, because other streams wait for them.
  [[nodiscard]] bool ordered() const { return causal || decided; }
  // Earlier releases route only these topics by content. In the others, a target does not narrow the route.
  [[nodiscard]] bool basic() const { return reliable && !ordered(); }
  [[nodiscard]] bool routes_by_content() const {
    return by_interest && (basic() || roster.census().older == 0);
  }
  // The topic is causal, and no member may receive every event of a publisher. If that publisher crashes,
  // nobody can tell the causes of its filtered events.
  [[nodiscard]] bool lacks_witness() const {
    return causal && reliable && !replicas && roster.filtered() > 1 &&
           roster.receivers().size() <= roster.filtered() + 1;
  }
  // Whether a peer with these flags copes with a sparse stream of this topic.
  [[nodiscard]] bool takes_sparse(std::uint32_t flags) const {
    return basic() || (flags & wire::flag_routes) != 0;
  }
  [[nodiscard]] const SiteRings& sites() const {
    rings.follow(roster, receivers(), self.id);
    return rings;
  }
  [[nodiscard]] std::span<const RingMember> receivers_at(wire::Site site) const {
    const auto& all = sites().all();
    const auto ring = all.find(site);
    return ring != all.end() ? ring->second : all.empty() ? receivers() : std::span<const RingMember>{};
  }
  // Whether this peer is the first to request from another site what its own site lacks.
  [[nodiscard]] bool fetches_for_site() const {
    const auto members = receivers_at(sites().own());
    return kept || members.empty() || members.front().record->id == self.id;
  }
  // What a voter says of numbers on its own link may be passed on unchecked: who trusts it with the order can
  // trust it with a signature.
  [[nodiscard]] bool trusts(const PeerId& publisher) const {
    return to_all && replicas != nullptr && replicas->has(publisher);
  }
  [[nodiscard]] std::uint64_t own_place() const { return ring_place(self.id); }
  [[nodiscard]] std::span<const RingMember> receivers() const {
    return to_all ? roster.listeners() : roster.receivers();
  }
  [[nodiscard]] bool receives(const MemberRecord& member) const {
    return to_all ? roster.listens(member) : roster.receives(member);
  }
  // This peer is a leaf, and all its events of the topic pass through its parent.
  [[nodiscard]] bool has_sponsor() const {
    const MemberRecord* own = self.is_leaf() ? roster.find(self.id) : nullptr;
    return own && (own->flags & wire::flag_leaf) != 0;
  }
};

}  // namespace boato
