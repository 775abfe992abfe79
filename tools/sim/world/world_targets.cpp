// SPDX-License-Identifier: Apache-2.0
// Events for some members only: what peers say of themselves, whom a publisher means, and what happens to an
// event for one of several that the first did not take.
#include "overlay/base/bytes.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"
#include "tools/sim/world/world.hpp"

#include <array>

namespace boato::sim {
namespace {

constexpr std::int32_t says_below = 100;  // members say a number from 0 on
constexpr std::int32_t run_wide = 20;     // of them, that a target asks for

}  // namespace

void World::say_something(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (p.leaving || p.paused) return;
  p.says = static_cast<std::int32_t>(rng_.below(says_below));
  const Attribute says{"a", std::int64_t{p.says}};
  p.attributes.resize(64);
  p.attributes.resize(*wire::encode_attributes(std::span{&says, 1}, p.attributes));
  p.self.attributes = p.attributes;
  ghost_.said(now_, peer, p.says);
  if (!p.core) return;
  p.core->on_attributes(local(p));
  settle(peer);
}

// A third each for one member, for any one, and for a run of what members say.
Aim World::draw_aim(std::uint32_t publisher, Rng& rng, const wire::EventView& event, wire::EventExt& ext,
                    std::span<std::byte> room) {
  PublisherState& s = publishers_[publisher];
  const TopicTag tag = topics_[s.what.topic].tag;
  PeerCore& core = *peers_[s.what.peer].core;
  const Roster* roster = core.roster(tag);
  Aim aim;
  if (!roster || roster->receivers().empty()) return aim;
  const std::uint64_t kind = s.what.aimed_at_one ? 2 : rng.below(3);
  if (kind == 0) {
    aim.lo = static_cast<std::int32_t>(rng.below(says_below - run_wide + 1));
    aim.hi = aim.lo + run_wide;
    ext.target =
        wire::encode_target("a >= " + std::to_string(aim.lo) + " AND a < " + std::to_string(aim.hi), room);
    return aim;
  }
  std::vector<PeerId> keys;
  if (kind == 1)
    keys = core.pick(tag, Pick::random, {}, event);
  else
    keys.push_back(roster->receivers()[rng.below(roster->receivers().size())].record->id);
  if (keys.empty()) return aim;
  aim.only = peer_of(keys.front());
  aim.any = keys.size() > 1 && s.what.batch == 1 && !s.what.numbered;  // else it may not want them
  ext.target = wire::encode_target(keys, room);
  return aim;
}

void World::publish_untaken(std::uint32_t peer, TopicTag tag, Seq seq) {
  SimPeer& p = peers_[peer];
  if (!p.core || p.leaving || p.paused) return;
  const auto publisher = std::ranges::find_if(publishers_, [&](const PublisherState& s) {
    return s.what.peer == peer && topics_[s.what.topic].tag == tag && s.start == p.starts;
  });
  const EventRef held = p.core->held(tag, {p.self.id, p.self.incarnation}, {seq, seq});
  if (publisher == publishers_.end() || !held) return;
  const auto before = wire::parse_batch(held.bytes(), wire::payload_bytes_limit);
  wire::EventCursor cursor{before->events};
  wire::EventView event;
  for (Seq at = before->first; cursor.next(event) && at < seq; at = next(at)) {
  }
  wire::EventExt ext;
  wire::Target target;
  BOATO_CHECK(wire::decode_ext(event.ext, ext) && wire::parse_target(ext.target, target));
  std::vector<PeerId> keys;
  for (std::size_t i = 1; i < target.count(); ++i) keys.push_back(target.key(i));
  std::array<std::byte, wire::target_bytes_max> room;
  std::array<std::byte, 2 * wire::target_bytes_max> ext_room;
  ext.target = wire::encode_target(keys, room);
  event.ext = Bytes{ext_room}.first(*wire::encode_ext(ext, ext_room));
  wire::BatchBuilder batch{slabs_.take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event))};
  BOATO_CHECK(batch.add(event));
  const std::uint64_t hash = content_hash(event);
  catch_up(*publisher);
  const Seq again{publisher->next};
  if (!p.core->publish(local(p), tag, batch, again)) return;
  ++publisher->next;
  Aim aim;
  aim.only = peer_of(keys.front());
  aim.any = keys.size() > 1 && publisher->what.batch == 1 && !publisher->what.numbered;
  const std::int64_t x = ghost_.withdraw(peer, p.self.incarnation, tag, seq);
  ghost_.published(now_, peer, p.self.incarnation, tag, again, std::span{&hash, 1}, std::span{&x, 1}, aim);
  settle(peer);
}

}  // namespace boato::sim
