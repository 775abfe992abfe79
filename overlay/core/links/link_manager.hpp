// SPDX-License-Identifier: Apache-2.0
// Reports link and dial events to every machine, paces dials, and closes links that no machine uses.
#pragma once

#include "overlay/core/links/congestion_watch.hpp"
#include "overlay/core/links/stragglers.hpp"
#include "overlay/core/links/topic_link_uses.hpp"
#include "overlay/core/topics/roster_driver.hpp"
#include "overlay/membership/link_budget.hpp"

#include <optional>
#include <vector>

namespace boato {

class RelayDriver;

class LinkManager {
 public:
  LinkManager(PeerContext& peer, RelayDriver& relays, TopicTable& topics, RosterDriver& rosters,
              AbsenceWatch& absences)
      : peer_{peer}, relays_{relays}, topics_{topics}, rosters_{rosters}, absences_{absences} {}

  void start(Time now) { next_sweep_ = now + peer_.config.sweep_every; }
  // Empty: the link was closed because it is a duplicate or leads to this peer itself.
  std::optional<LinkInfo> on_link_up(Time now, const LinkUp& up);
  // Closes a new link to a denied peer. The machines see only a failed dial.
  void refuse(Time now, const LinkUp& up, CloseReason why);
  // False: the link is unknown, because it has already lost to another link to the same peer.
  bool on_link_down(Time now, LinkId id, CloseReason why);
  void on_dial_failed(Time now, const DialWish& failed);
  void on_backlog(Time now, LinkId id, const LinkBacklog& backlog);
  // False: the dial may have failed by this peer's own congestion.
  [[nodiscard]] bool is_evidence(Time now, const DialWish& failed) const {
    return failed.vacant || !congestion_.affects_all(now);
  }
  [[nodiscard]] CongestionWatch& congestion() { return congestion_; }
  // Reports the peers that membership has declared dead to every roster.
  void report_deaths(Time now);

  // Forwards batches to other members after their first recipient has failed.
  void reassign_declined(Time now, std::vector<Duty>& duties);
  void reassign_overdue(Time now);
  void release_stragglers(Time now) { stragglers_.on_deadline(now); }

  // Queues the dials that the machines have requested, and grants as many as the dialer's pace allows.
  void pace_dials(Time now);
  [[nodiscard]] bool has_granted_dials() const { return !granted_.empty(); }
  // Replaces the requested dials in the effects by the granted ones.
  void emit_granted_dials();

  [[nodiscard]] Time next_deadline() const;
  [[nodiscard]] bool sweep_due(Time now) const { return next_sweep_ <= now; }
  void sweep(Time now);

 private:
  void remove_link(Time now, const LinkInfo& link, CloseReason why);
  void report_link_up(Time now, TopicState& topic, const LinkInfo& link);
  void report_link_down(Time now, TopicState& topic, const LinkInfo& link, CloseReason why);
  void reassign(Time now, Duty& duty);
  void reassign(Time now, std::vector<Duty>& duties);

  PeerContext& peer_;
  RelayDriver& relays_;
  TopicTable& topics_;
  RosterDriver& rosters_;
  AbsenceWatch& absences_;
  CongestionWatch congestion_{peer_, relays_};
  Stragglers stragglers_{peer_.config.multicast, peer_.links};
  TopicLinkUses topic_uses_{topics_};
  Time next_sweep_ = never;
  std::uint64_t swept_edits_ = 0;
  std::vector<DialWish> granted_;
  // Scratch space, kept to avoid allocations.
  std::vector<DialWish> requested_;
  std::vector<LinkUse> uses_;
  std::vector<Overdue> overdue_;
};

}  // namespace boato
