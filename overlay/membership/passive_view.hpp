// SPDX-License-Identifier: Apache-2.0
// The passive view holds the addresses of peers that could become neighbours. Peers exchange samples of it in
// shuffles. Peers that failed or were evicted move to a second set, the lost peers, which leads back to the
// other side of a partition. Invariants: the two sets are disjoint, neither holds this peer, and the passive
// view holds no neighbour.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/membership/active_view.hpp"
#include "overlay/membership/views.hpp"
#include "overlay/wire/membership_messages.hpp"

#include <span>

namespace boato {

class PassiveView {
 public:
  PassiveView(MembershipContext& context, const ActiveView& active)
      : context_{context},
        active_{active},
        known_{context.config.passive_max},
        lost_{context.config.ghosts_max} {}

  [[nodiscard]] const PeerSet& known() const { return known_; }
  // For a lost peer, `heard` is the time when it was given up.
  [[nodiscard]] const PeerSet& lost() const { return lost_; }

  void learn(Time now, const wire::PeerSample& sample);
  void learn(Time now, std::span<const wire::PeerSample> samples);
  // A link is first-hand evidence, so it brings a lost peer back in any case.
  void observe(Time now, const LinkInfo& link);
  void forget(const PeerId& peer) { known_.remove(peer); }
  void on_neighbour_added(const PeerId& peer);
  void mark_lost(Time now, const PeerId& peer);
  void expire_lost(Time now) { lost_.drop_older_than(now - context_.config.ghost_life); }

  // Fills the list with this peer, up to `neighbours` neighbours, and random known peers. It omits the
  // receiver.
  template <std::size_t Max>
  void sample(Time now, const PeerId& receiver, std::size_t neighbours,
              wire::List<wire::PeerSample, Max>& out) const;

  void start(Time now);
  void shuffle(Time now, LinkId link, Effects& fx) const;
  void on(Time now, const LinkInfo& from, const wire::Shuffle& m, Effects& fx);
  void on_neighbour_failed(Time now) { shuffle_often_until(now + context_.config.unsettled); }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return next_shuffle_; }

  void check_invariants() const;

 private:
  void shuffle_often_until(Time until) { frequent_until_ = std::max(frequent_until_, until); }

  MembershipContext& context_;
  const ActiveView& active_;
  PeerSet known_;
  PeerSet lost_;
  Time next_shuffle_ = never;
  Time frequent_until_ =
      Time::min();  // Shuffles are frequent after the start and after a neighbour's failure.
};

}  // namespace boato
