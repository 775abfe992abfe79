// SPDX-License-Identifier: Apache-2.0
// The state that all classes of the core share: configuration, effects and the peer-wide protocol machines.
#pragma once

#include "overlay/access/access_table.hpp"
#include "overlay/core/base/core_config.hpp"
#include "overlay/core/base/frame.hpp"
#include "overlay/core/base/watch_list.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/dialer.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/multicast/repair/reconciler.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/order/hold_budget.hpp"
#include "overlay/stream/event_cache.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace boato {

class RecordPool;
class TopicState;

class PeerContext {
 public:
  PeerContext(const CoreConfig& limits, const Self& identity, SlabPool& slab_pool, RecordPool& record_pool,
              Rng seed);
  PeerContext(const PeerContext&) = delete;
  PeerContext& operator=(const PeerContext&) = delete;

  // Decodes the fields of a message. A malformed message closes the link.
  template <class M>
  [[nodiscard]] bool decode(const LinkInfo& from, wire::Cursor& in, std::uint32_t fields, M& message) {
    if (wire::read(in, fields, message)) return true;
    reject_malformed(from);
    return false;
  }
  void reject_malformed(const LinkInfo& from);
  // Counts a frame for a topic that is not open here.
  void drop_unknown_topic(const LinkInfo& from, TopicTag topic);
  // The part of a frame behind its envelope. It shares the frame's memory if possible.
  [[nodiscard]] EventRef body_of(const Frame& frame, const wire::Cursor& in);

  // The links of the active view. The span is valid until the next call.
  [[nodiscard]] Directory::Active active_links();
  // Searches the roster, the register, the directory and the passive view. Empty if none of them knows the
  // peer.
  [[nodiscard]] wire::AddressList addresses_of(const TopicState& topic, const PeerId& peer) const;
  void dial_node(const NodeEntry& node);
  void dial_replica(const TopicRecord& record, const PeerId& replica);
  // With an authority, a replica needs a grant to read its topic. Without a name, any such grant will do.
  [[nodiscard]] bool may_store(Time now, const PeerId& peer, std::optional<std::string_view> name) const;
  // Whether the rights allow to subscribe to the topic, and to all topics in its domain.
  [[nodiscard]] bool covers_all_names(const Rights& rights, std::string_view carrier) const;
  [[nodiscard]] bool may_forget(Time now, const PeerId& peer, const NodeEntry& node) const {
    return !node.stores || access.allows(now, peer, Right::administer, "#");
  }
  [[nodiscard]] StreamTag stream_tag(const TopicId& topic, const StreamKey& stream) const;

  // The peer has joined and has compared its directory with a neighbour, or it knows of no other peer.
  [[nodiscard]] bool bootstrapped() const;
  // How long to wait for bootstrapped(). It is longer when other peers exist, since thousands may be joining.
  [[nodiscard]] Duration bootstrap_timeout() const;
  // Before this time the peer may be cut off from its overlay. The reference follows later changes.
  [[nodiscard]] const Time& isolated_until() const { return isolated_until_; }
  // The peer has no neighbour, and the last one has fallen silent. The reference follows later changes.
  [[nodiscard]] const bool& cut_off() const { return cut_off_; }
  // Topics and events may exist that neither this peer nor its neighbours know of.
  [[nodiscard]] bool is_out_of_touch(Time now) const;
  // Since then the peer has had a current directory and a neighbour's view of the overlay. never: it has not.
  [[nodiscard]] Time in_touch_since() const { return in_touch_since_; }
  // When a link to a node last ended by silence, as in a partition. A crashed process closes its links.
  [[nodiscard]] Time last_silence() const { return last_silence_; }
  // A device that has no neighbour works with what it remembers.
  [[nodiscard]] bool is_offline(Time now) const;
  void update_isolation(Time now);
  // The peer had neighbours before its restart. It counts as cut off for a while, unless it finds one.
  void expect_neighbours(Time now);
  // A restarted node cannot dial its former guests. It counts as cut off until they have had time to return.
  void expect_guests(Time now) { guests_expected_until_ = now + config.expect_guests_for; }
  void note_link_up() { met_a_peer_ = true; }
  [[nodiscard]] bool has_met_a_peer() const { return met_a_peer_; }
  void note_link_down(Time now, const LinkInfo& link, CloseReason why);

  // The machines fork `rng` in this order. Another order changes every simulator trace.
  const CoreConfig config;
  const Self& self;
  SlabPool& slabs;
  RecordPool& records;
  Rng rng;
  Effects fx;
  LinkTable links;
  Dialer dialer;
  Membership membership;
  Directory directory;
  Domains domains;
  EventCache cache;
  CastLedger casts;
  HoldBudget holds;
  Reconciler reconciler;
  AccessTable access{config.access, self};
  NodeRegister nodes{config.fleet, self};
  std::set<TopicTag> replicas_opened;  // until LocalReplicas takes them
  std::set<TopicTag> unopened;         // replicas that wait for ReplicaOpener
  WatchList watches;                   // of a leaf
  std::set<TopicTag> sponsor_due;      // topics in which Sponsor has work
  // Higher than the incarnation once this node has outranked an earlier run (wire/precedence.hpp).
  Incarnation rank = self.incarnation;
  Time started{};
  bool leaving = false;
  bool has_shared_address = false;  // Another running peer has had the same addresses as this one.
  bool handing_over = false;        // the peer gives up its replicas, and takes no new ones

 private:
  void count_nodes();

  std::vector<LinkId> active_;
  std::uint64_t counted_nodes_ = 0;  // a revision of the register
  bool in_minority_ = false, has_silent_nodes_ = false;
  bool met_a_peer_ = false;
  Time neighbours_expected_until_{};
  Time guests_expected_until_{};
  Time isolated_until_{};
  Time last_silence_ = never, in_touch_since_ = never;
  Time offline_from_{};  // never: the peer has a neighbour; Time{}: it has not had one
  bool last_link_was_silent_ = false, cut_off_ = false;
  bool turned_away_ = false;  // a busy seed refused this peer during bootstrap
};

}  // namespace boato
