// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/peer_context.hpp"

#include "overlay/core/base/topic_state.hpp"

namespace boato {

PeerContext::PeerContext(const CoreConfig& limits, const Self& identity, SlabPool& slab_pool,
                         RecordPool& record_pool, Rng seed)
    : config{limits},
      self{identity},
      slabs{slab_pool},
      records{record_pool},
      rng{seed},
      dialer{config.dialer, self, links, rng.fork("dialer")},
      membership{config.membership, self, links, rng.fork("membership")},
      directory{config.directory, self, rng.fork("directory")},
      domains{directory},
      cache{config.cache},
      casts{config.multicast},
      holds{config.hold_bytes_max, 0},
      reconciler{config.multicast, rng.fork("reconciler")} {
  directory.set_verified_test([this](Bytes entry) { return records.has(entry); });
  directory.set_node_test([this](Bytes statements) {
    std::optional<bool> found;
    for (const auto& [id, node] : nodes.all())
      if (found != true && node.is_storage_node()) {
        if (!std::ranges::search(statements, view(id)).empty())
          found = true;
        else if (node.seniority > 0)
          found = false;
      }
    return found;
  });
  if (access.has_authority())
    directory.restrict_to(
        [this](Time now, const PeerId& issuer, std::string_view name) {
          return access.allows(now, issuer, Right::administer, name);
        },
        [this](Time now, const PeerId& issuer, std::string_view name) {
          const NodeEntry* node = nodes.find(issuer);
          return node && node->stores && may_store(now, issuer, name);
        });
}

void PeerContext::reject_malformed(const LinkInfo& from) {
  fx.refuse(DropReason::malformed, from.id, from.peer);
}

void PeerContext::drop_unknown_topic(const LinkInfo& from, TopicTag topic) {
  if (unopened.contains(topic)) return;
  fx.count(Counter::frames_no_topic);
  fx.drop(DropReason::no_topic, topic, from.peer);
}

EventRef PeerContext::body_of(const Frame& frame, const wire::Cursor& in) {
  if (frame.body && frame.whole) {
    const auto used = static_cast<std::uint32_t>(in.used());
    return frame.body.part(used, static_cast<std::uint32_t>(frame.body.size()) - used);
  }
  if (frame.body) return frame.body;
  return slabs.copy(in.rest());
}

Directory::Active PeerContext::active_links() {
  active_.clear();
  for (const ActivePeer& peer : membership.active()) active_.push_back(peer.link);
  return active_;
}

wire::AddressList PeerContext::addresses_of(const TopicState& topic, const PeerId& peer) const {
  if (const MemberRecord* member = topic.members().find(peer)) return member->addresses();
  if (const NodeEntry* node = nodes.find(peer); node && !node->addresses.empty()) return node->addresses;
  const TopicRecord* record = directory.find(topic.tag);
  if (record)
    for (const TopicContact& contact : record->contacts)
      if (contact.peer == peer) return contact.addresses;
  for (const KnownPeer& known : membership.passive())
    if (known.id == peer) return known.addresses;
  return record ? record->addresses_of(peer) : wire::AddressList{};
}

// Its callers space their dials, so the dialer adds no backoff.
void PeerContext::dial_node(const NodeEntry& node) {
  fx.dial({.peer = node.id,
           .addresses = node.addresses,
           .paced = true,
           .relayable = (node.flags & wire::flag_circuits) != 0 && node.up()});
}

void PeerContext::dial_replica(const TopicRecord& record, const PeerId& replica) {
  if (const NodeEntry* node = nodes.find(replica)) {
    if (node->up()) dial_node(*node);
  } else if (const wire::AddressList addresses = record.addresses_of(replica); !addresses.empty()) {
    fx.dial({replica, addresses});
  }
}

bool PeerContext::covers_all_names(const Rights& rights, std::string_view carrier) const {
  bool covered = rights.covers(Right::subscribe, carrier);
  if (covered && !rights.covers(Right::subscribe, "#"))
    domains.each_in(carrier, [&](const TopicRecord& topic) {
      covered = covered && rights.covers(Right::subscribe, topic.name);
    });
  return covered;
}

bool PeerContext::may_store(Time now, const PeerId& peer, std::optional<std::string_view> name) const {
  if (!access.has_authority()) return !access.denied(peer);
  const Rights* rights = access.valid_grant(now, peer);
  if (!rights) return false;
  if (name) return covers_all_names(*rights, *name);
  return !rights->of(Right::subscribe).empty() || !rights->of(Right::administer).empty();
}

StreamTag PeerContext::stream_tag(const TopicId& topic, const StreamKey& stream) const {
  return wire::stream_tag(*self.crypto, topic, stream.publisher, stream.incarnation);
}

bool PeerContext::is_offline(Time now) const {
  return (self.flags & (wire::flag_leaf | wire::flag_outbox)) != 0 && !membership.joined() &&
         now >= (offline_from_ == Time{} ? started + bootstrap_timeout() : offline_from_);
}

void PeerContext::update_isolation(Time now) {
  constexpr Duration parent_change_within = std::chrono::seconds{2};
  reach.update(now);
  offline_from_ = membership.joined() ? never : std::min(offline_from_, now + parent_change_within);
}

Duration PeerContext::bootstrap_timeout() const {
  if (turned_away_) return std::chrono::minutes{1};
  return reach.has_met_a_peer() ? std::chrono::seconds{10} : std::chrono::seconds{2};
}

void PeerContext::note_link_down(Time now, const LinkInfo& link, CloseReason why) {
  reach.note_link_down(now, link, why);
  turned_away_ |= !bootstrapped() && turned_away(now, link, why);
}

}  // namespace boato
