// SPDX-License-Identifier: Apache-2.0
// The state that all classes of the core share: configuration, effects and the peer-wide protocol machines.
#pragma once

#include "overlay/access/access_table.hpp"
#include "overlay/core/base/core_config.hpp"
#include "overlay/core/base/frame.hpp"
#include "overlay/core/base/reach.hpp"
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

  [[nodiscard]] bool bootstrapped() const { return reach.bootstrapped(); }
  // How long to wait for bootstrapped(). It is longer when other peers exist, since thousands may be joining.
  [[nodiscard]] Duration bootstrap_timeout() const;
  // A device that has no neighbour works with what it remembers.
  [[nodiscard]] bool is_offline(Time now) const;
  void update_isolation(Time now);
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
  Reach reach{{config, self, fx, links, membership, directory, nodes}};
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
  std::vector<LinkId> active_;
  Time offline_from_{};       // never: the peer has a neighbour; Time{}: it has not had one
  bool turned_away_ = false;  // a busy seed refused this peer during bootstrap
};

}  // namespace boato
