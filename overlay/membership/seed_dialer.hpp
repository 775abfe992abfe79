// SPDX-License-Identifier: Apache-2.0
// Keeps the seeds and decides when to contact one. It also redials seeds and neighbours that have departed.
#pragma once

#include "overlay/membership/active_view.hpp"
#include "overlay/membership/mass_failure_detector.hpp"
#include "overlay/membership/redialer.hpp"
#include "overlay/membership/remembered_peer.hpp"

#include <span>
#include <vector>

namespace boato {

class SeedDialer {
 public:
  // What is known about the peer of a new link.
  struct Arrival {
    bool seed = false;
    bool seed_was_down = false;
    bool redialled = false;
  };

  SeedDialer(MembershipContext& context, ActiveView& active, const MassFailureDetector& mass_failure)
      : context_{context}, active_{active}, mass_failure_{mass_failure} {}

  void start(Time now, std::span<const Address> addresses);
  // The addresses of the seeds' names have changed. A new one may belong to a part of the overlay that has
  // started while the name was incomplete, so it is dialled even if this peer has enough neighbours.
  void add_resolved(Time now, std::span<const Address> addresses);
  void add_remembered(Time now, std::span<const RememberedPeer> peers);
  void remove(const Address& address);
  [[nodiscard]] bool empty() const { return seeds_.empty(); }
  [[nodiscard]] bool has_configured() const { return has_configured_; }
  [[nodiscard]] bool is_configured(const PeerId& peer) const;
  [[nodiscard]] bool has_heard_one() const { return has_heard_one_; }

  // Dials the next seed in turn. If that seed is linked already, it returns the link instead.
  [[nodiscard]] const LinkInfo* dial_next(Effects& fx);

  // The join timer runs while this peer has too few neighbours.
  [[nodiscard]] bool join_due(Time now) const { return now >= next_join_; }
  void schedule_next_join(Time now);
  void join_by(Time deadline);
  void resume_joining(Time now);
  void stop_joining() { next_join_ = never; }

  [[nodiscard]] Arrival on_link_up(const LinkInfo& link);
  void on_nodes_heard(const PeerId& peer);
  // The peer of this link may have stopped. If it restarts, it may not know any other peer.
  void on_departure(Time now, const LinkInfo& link, bool was_neighbour);
  void on_dial_failed(Time now, const DialWish& dial);
  void redial(Time now, Effects& fx) { redialer_.on_deadline(now, fx); }
  [[nodiscard]] Time next_deadline() const { return std::min(next_join_, redialer_.next_deadline()); }

  void check_invariants() const;

 private:
  struct Seed {
    Address address;
    PeerId peer;              // Zero until it is known.
    bool down = false;        // The last dial failed, or the seed departed.
    bool configured = false;  // False for a peer that is only remembered from an earlier run.

    [[nodiscard]] bool matches(const LinkInfo& link) const {
      return peer == link.peer || (admits_strangers() && leads_to(link, address));
    }
    [[nodiscard]] bool admits_strangers() const { return configured || peer == PeerId{}; }
  };

  void add_configured(Time now, std::span<const Address> addresses);
  [[nodiscard]] bool is_own(const Address& address) const;
  void mark_down(Time now, Seed& seed);

  MembershipContext& context_;
  ActiveView& active_;
  const MassFailureDetector& mass_failure_;
  std::vector<Seed> seeds_;
  std::size_t next_seed_ = 0;
  bool has_configured_ = false;
  bool has_heard_one_ = false;
  Time next_join_ = never;
  Duration join_backoff_{};
  Redialer redialer_;
};

}  // namespace boato
