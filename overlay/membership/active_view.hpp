// SPDX-License-Identifier: Apache-2.0
// The active view holds this peer's neighbours in the overlay graph, in the order of their arrival.
// Invariants: the degree is at most the cap, each peer and each link occurs once, and every neighbour is
// linked.
#pragma once

#include "overlay/membership/membership_context.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace boato {

struct ActivePeer {
  PeerId peer;
  LinkId link;
  std::uint32_t degree = 0;         // The neighbour's degree, as it last reported it.
  std::uint32_t disagreements = 0;  // Consecutive keep-alives that did not count this peer as a neighbour.
  Time surplus_since = never;       // Both ends have been above their target since this time.
  Time reserved_until{};            // The edge takes part in a splice, and in no other one, until this time.
  bool attached = false;            // A guest or a stranded peer. It does not count towards the degree.
};

class ActiveView {
 public:
  explicit ActiveView(MembershipContext& context) : context_{context} {}

  [[nodiscard]] std::span<const ActivePeer> all() const { return peers_; }
  [[nodiscard]] bool empty() const { return peers_.empty(); }
  [[nodiscard]] const ActivePeer* find(LinkId link) const;
  [[nodiscard]] const ActivePeer* find(const PeerId& peer) const;
  // Returns a random neighbour that satisfies the predicate, or null.
  template <class Predicate>
  [[nodiscard]] const ActivePeer* random(Predicate eligible) const {
    if (peers_.empty()) return nullptr;
    const std::size_t first = context_.rng().index(peers_.size());
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      const ActivePeer& neighbour = peers_[(first + i) % peers_.size()];
      if (eligible(neighbour)) return &neighbour;
    }
    return nullptr;
  }
  // Guests take no part in walks, splices and indirect probes.
  [[nodiscard]] bool is_full_peer(const ActivePeer& neighbour) const;

  [[nodiscard]] std::uint32_t degree() const { return degree_; }
  [[nodiscard]] std::size_t target() const {
    if (context_.self.is_leaf()) return 1;
    return context_.is_guest() ? context_.config.guest_target : context_.config.active_target;
  }
  [[nodiscard]] std::size_t minimum() const { return std::min(target(), context_.config.active_min); }
  [[nodiscard]] bool below_minimum() const { return degree_ < minimum(); }
  [[nodiscard]] bool below_target() const { return degree_ < target(); }
  [[nodiscard]] bool below_cap() const { return degree_ < cap(); }
  // A peer that was started without seeds is probably the seed of others, so it has a higher cap.
  void set_seedless(bool seedless) { seedless_ = seedless; }
  // A peer has joined if it has a neighbour, or if it has no seed to join through.
  [[nodiscard]] bool joined() const { return !peers_.empty() || seedless_; }

  // The peer must not be a neighbour yet. Returns false if the view is full.
  bool add(const LinkInfo& link, std::uint32_t their_degree);
  // Returns false if the link does not lead to a neighbour. So does set_degree().
  bool remove(LinkId link);
  bool set_degree(LinkId link, std::uint32_t their_degree);
  void clear();
  // Returns whether a neighbour was added or removed since the last call.
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }

  // Records whether a keep-alive counts this peer as a neighbour. Returns how many in a row did not.
  std::uint32_t count_disagreements(LinkId link, bool agrees);
  void reserve(LinkId link, Time until);
  // Both ends of this edge have more neighbours than they want.
  [[nodiscard]] bool is_surplus(const ActivePeer& neighbour) const {
    return degree_ > target() && neighbour.degree > context_.config.active_target;
  }
  // Updates how long each edge has been surplus. Returns an edge that this peer should drop, or null.
  [[nodiscard]] const ActivePeer* select_surplus(Time now);

  void check_invariants() const;

 private:
  [[nodiscard]] std::size_t cap() const {
    return seedless_ ? context_.config.active_seed_max : context_.config.active_max;
  }
  [[nodiscard]] ActivePeer* edit(LinkId link);

  MembershipContext& context_;
  std::vector<ActivePeer> peers_;
  std::uint32_t degree_ = 0;  // The number of neighbours that are not attached.
  bool changed_ = true;
  bool seedless_ = false;
};

}  // namespace boato
