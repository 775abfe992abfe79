// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/register_gossip.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/core/fleet/name_records.hpp"

#include <algorithm>
#include <bit>
#include <chrono>

namespace boato {
namespace {

constexpr std::size_t register_parts_max = 256, entries_per_part = 2;
// A small register has no budget.
constexpr std::size_t register_small = 16, register_pushes_max = 8;
constexpr Duration register_announce_every = std::chrono::seconds{2};
constexpr std::size_t register_push_bytes = std::size_t{16} << 10;
constexpr std::size_t register_answer_bytes = std::size_t{256} << 10;
constexpr Duration register_answer_within = std::chrono::seconds{2};

std::size_t part_of(const PeerId& id, std::size_t parts) { return (ring_place(id) >> 56) * parts >> 8; }

std::vector<std::uint32_t> part_hashes(const NodeRegister& nodes, std::size_t parts) {
  std::vector<std::uint32_t> hashes(parts);
  for (const auto& [id, node] : nodes.all())
    hashes[part_of(id, parts)] ^= static_cast<std::uint32_t>(node.hash);
  return hashes;
}

// Leaves out the remarks that forget a node without the right to do so.
NodeRegister::Merge merge_permitted(Time now, PeerContext& peer, Bytes statements) {
  const auto trusts = [&](const PeerId& issuer) { return peer.may_store(now, issuer, std::nullopt); };
  for (wire::StatementView statement;
       peer.access.has_authority() && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size())) {
    wire::NodeRemark remark;
    const bool forgets = statement.type == wire::StatementType::node_remark &&
                         wire::decode_record(statement.body, remark) &&
                         remark.verdict >= wire::NodeVerdict::forgetting;
    const NodeEntry* node = forgets ? peer.nodes.find(remark.node) : nullptr;
    if (node && !peer.may_forget(now, statement.issuer, *node))
      peer.fx.drop(DropReason::not_allowed, {}, statement.issuer);
    else if (const auto merged = peer.nodes.merge(now, statement.whole, trusts);
             merged != NodeRegister::Merge::done)
      return merged;
  }
  return peer.nodes.merge(now, statements, trusts);
}

}  // namespace

bool RegisterGossip::merge(Time now, const LinkInfo& from, Bytes statements) {
  const NodeRegister::Merge merged = merge_permitted(now, peer_, strangers_.sift(now, from, statements));
  strangers_.adopt_vouched(now);
  if (merged == NodeRegister::Merge::done) return true;
  peer_.fx.refuse(merged == NodeRegister::Merge::forged ? DropReason::forged : DropReason::malformed, from.id,
                  from.peer);
  return false;
}

// A node sends its own entry on all its links, because its neighbours may run an older release.
void RegisterGossip::spread(const std::set<PeerId>& changed, LinkId except) {
  const bool is_own_news = changed.contains(peer_.self.id);
  pushed_ = std::min(pushed_ + changed.size(), 2 * register_pushes_max);
  const bool is_limited = is_over_budget();
  has_unannounced_ = has_unannounced_ || is_limited;
  // Votes and hand-overs wait for the storage nodes. The end of a node must be known before its links close.
  const auto is_urgent = [&](const NodeEntry& node) {
    return (node.stores && peer_.self.role == NodeRole::storage &&
            peer_.nodes.storage_nodes() <= register_small) ||
           (node.id == peer_.self.id && !node.up());
  };
  const Directory::Active active = peer_.active_links();
  // A slow relay would carry one copy for each circuit, although it passes the change on itself.
  const bool spares_relays = peer_.links.is_congested() && !peer_.leaving;
  std::vector<LinkId> links;
  for (const LinkInfo& link : peer_.links.all()) {
    if (link.id == except || link.leads_to_leaf() || !both_keep_register(peer_.self, link.flags) ||
        !(is_own_news || changed.contains(link.peer) || std::ranges::count(active, link.id) > 0))
      continue;
    if (spares_relays && link.relays > 0)
      has_unannounced_ = true;
    else
      links.push_back(link.id);
  }
  std::vector<std::byte> statements;
  for (const PeerId& id : changed) {
    if (const NodeEntry& node = *peer_.nodes.find(id); !is_limited || is_urgent(node))
      node.append_statements(statements);
    // More would overflow the control queue, so the receivers pull it.
    if (statements.size() > register_push_bytes)
      return peer_.fx.send(links, Flow::control, wire::NodeDigest{peer_.nodes.digest()});
  }
  if (!statements.empty()) peer_.fx.send(links, Flow::control, wire::NodePush{statements});
}

bool RegisterGossip::is_over_budget() const {
  return pushed_ > register_pushes_max && peer_.nodes.present() > register_small;
}

void RegisterGossip::announce(Time now) {
  if (now < announce_at_ || !std::exchange(has_unannounced_, false) ||
      (peer_.self.flags & wire::flag_guest) != 0)
    return;
  announce_at_ = now + rng_.jitter(register_announce_every);
  for (const LinkId id : peer_.active_links())
    if (const LinkInfo* link = peer_.links.find(id); link && both_keep_register(peer_.self, link->flags))
      peer_.fx.send(id, Flow::control, wire::NodeDigest{peer_.nodes.digest()});
}

// A restarted node gets the record of its last run before any vote. It may show that its folder is an old
// copy.
void RegisterGossip::on_link_up(const LinkInfo& link) {
  if (!both_keep_register(peer_.self, link.flags) || link.keep_alive > Duration{0})
    return peer_.membership.on_nodes_heard(link.peer);
  if ((link.flags & wire::flag_guest) != 0) peer_.membership.on_nodes_heard(link.peer);
  if (!informed_ || has_only_joining_nodes(peer_.nodes))
    if ((link.flags & wire::flag_guest) == 0) differing_[link.id] = ~peer_.nodes.digest();
  if (const NodeEntry* node = peer_.nodes.find(link.peer);
      node && (node->incarnation != link.incarnation || node->missed || !node->up())) {
    std::vector<std::byte> statements;
    node->append_statements(statements);
    peer_.fx.send(link.id, Flow::control, wire::NodePush{statements});
  }
  if ((peer_.self.flags & wire::flag_guest) == 0)
    peer_.fx.send(link.id, Flow::control, wire::NodeDigest{peer_.nodes.digest()});
}

void RegisterGossip::compare(Time now, const LinkInfo& link) {
  peer_.fx.send(link.id, Flow::control, wire::NodeDigest{peer_.nodes.digest()});
  if (now >= pull_until_) pull(now, link.id, 0);
}

// Joining nodes that know no other kind would admit each other, so they first hear every neighbour.
bool RegisterGossip::is_informed() const {
  if (peer_.self.is_leaf()) {
    is_wanted_ = true;
    return informed_;
  }
  const bool is_comparing = !differing_.empty() || pull_until_ != Time{};
  return (informed_ && !(is_comparing && has_only_joining_nodes(peer_.nodes))) ||
         std::ranges::none_of(peer_.links.all(), [&](const LinkInfo& link) {
           return both_keep_register(peer_.self, link.flags) && (link.flags & wire::flag_guest) == 0;
         });
}

void RegisterGossip::on(Time now, const LinkInfo& from, const wire::NodeDigest& message) {
  if (message.digest == peer_.nodes.digest()) on_informed(from);
  differing_[from.id] = message.digest;
  if (informed_ && is_over_budget()) return;
  if (now >= pull_until_ || !peer_.links.find(pulling_)) pull_next(now);
}

void RegisterGossip::on_informed(const LinkInfo& by) {
  informed_ = true;
  note_heard(by);
}

// A storage node lists itself only once its record is stored. Its register says nothing before that.
void RegisterGossip::note_heard(const LinkInfo& link) {
  if ((link.flags & wire::flag_storage) == 0 || peer_.nodes.find(link.peer))
    peer_.membership.on_nodes_heard(link.peer);
}

void RegisterGossip::pull_next(Time now) {
  pull_until_ = {};
  while (!differing_.empty()) {
    const auto at =
        std::next(differing_.begin(),
                  is_over_budget() ? static_cast<std::ptrdiff_t>(rng_.below(differing_.size())) : 0);
    const auto [link, digest] = *at;
    differing_.erase(at);
    const LinkInfo* info = peer_.links.find(link);
    if (info && digest != peer_.nodes.digest()) return pull(now, link, 0);
    if (info) note_heard(*info);
  }
}

// The number of parts stays the same within one pull, because `first` counts in 256ths of the ring.
void RegisterGossip::pull(Time now, LinkId link, std::uint32_t first) {
  const std::size_t parts =
      std::min(register_parts_max, std::bit_ceil(peer_.nodes.all().size() / entries_per_part + 1));
  std::vector<std::byte> hashes(parts * sizeof(std::uint32_t));
  ByteWriter out{hashes};
  for (const std::uint32_t hash : part_hashes(peer_.nodes, parts)) out.be(hash);
  peer_.fx.send(link, Flow::control, wire::NodePull{hashes, first});
  pulling_ = link;
  const LinkInfo* info = peer_.links.find(link);
  pull_until_ = now + register_answer_within * (info && (info->congested || info->peer_congested) ? 10 : 1);
}

void RegisterGossip::on(const LinkInfo& from, const wire::NodePull& message) {
  const std::size_t parts = message.hashes.size() / sizeof(std::uint32_t);
  if (message.hashes.size() % sizeof(std::uint32_t) != 0 || !std::has_single_bit(parts) ||
      parts > register_parts_max)
    return peer_.reject_malformed(from);
  std::vector<std::uint32_t> differences = part_hashes(peer_.nodes, parts);
  ByteReader in{message.hashes};
  for (std::uint32_t& difference : differences) difference ^= in.be<std::uint32_t>();
  std::vector<std::byte> statements;
  std::size_t sent = 0, last = 0;
  for (const auto& [id, node] : peer_.nodes.all()) {
    const std::size_t position = part_of(id, register_parts_max);
    if (position < message.first || differences[part_of(id, parts)] == 0) continue;
    if (std::exchange(last, position) != position && sent > register_answer_bytes)
      return peer_.fx.send(from.id, Flow::repair,
                           wire::NodePush{statements, true, static_cast<std::uint32_t>(position)});
    node.append_statements(statements);
    if (statements.size() < register_push_bytes / 2) continue;
    sent += statements.size();
    peer_.fx.send(from.id, Flow::repair, wire::NodePush{statements});
    statements.clear();
  }
  peer_.fx.send(from.id, Flow::repair, wire::NodePush{statements, true});
}

void RegisterGossip::on(Time now, const LinkInfo& from, const wire::NodePush& message) {
  if (!merge(now, from, message.statements) || !message.ends_answer || from.id != pulling_) return;
  if (message.next != 0) return pull(now, from.id, message.next);
  on_informed(from);
  pull_until_ = {};
  if (!is_over_budget()) pull_next(now);
}

// A leaf gets no changes. It fetches the register while something asks for it, such as a topic's creation.
void RegisterGossip::fetch_if_wanted(Time now) {
  if (std::exchange(is_wanted_, false)) wanted_until_ = now + register_answer_within;
  const LinkInfo* parent = peer_.links.parent();
  if (now >= wanted_until_ || !parent) {
    informed_ = false;
  } else if (now >= pull_until_ && (!informed_ || now >= compare_at_)) {
    compare_at_ = now + register_answer_within;
    pull(now, parent->id, 0);
  }
}

void RegisterGossip::sweep(Time now) {
  if (peer_.self.is_leaf()) return;
  pushed_ -= std::min<std::size_t>(pushed_, 1);
  announce(now);
  strangers_.sweep(now);
  if (now >= pull_until_) pull_next(now);
  if (compare_at_ == never) compare_at_ = now + rng_.jitter(peer_.config.fleet.compare_every);
  const bool may_rest = informed_ && !(peer_.membership.awaits_seed() && has_only_joining_nodes(peer_.nodes));
  if (may_rest && now < compare_at_) return;
  const Directory::Active active = peer_.active_links();
  const LinkInfo* link = active.empty() ? nullptr : peer_.links.find(active[rng_.index(active.size())]);
  // The awaited seed may be linked without being a neighbour.
  if (!may_rest && informed_)
    for (const LinkInfo& other : peer_.links.all())
      if (peer_.nodes.find(other.peer) && peer_.membership.is_seed(other.peer)) link = &other;
  if (!link || !both_keep_register(peer_.self, link->flags) || (link->flags & wire::flag_guest) != 0) return;
  compare_at_ = never;
  if (may_rest)
    peer_.fx.send(link->id, Flow::control, wire::NodeDigest{peer_.nodes.digest()});
  else if (now >= pull_until_)
    pull(now, link->id, 0);
}

}  // namespace boato
