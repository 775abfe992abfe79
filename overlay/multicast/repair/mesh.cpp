// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/mesh.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/effects/home_relays.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t have_bytes_max = 16 * 1024;  // per frame; the rest goes into a further one

}  // namespace

Mesh::Mesh(const MulticastContext& context, Rng rng)
    : context_{context}, rng_{rng}, pace_{context.config, rng_.fork("have")} {}

Mesh::Neighbour* Mesh::find(LinkId link) {
  const auto at = std::ranges::find(neighbours_, link, &Neighbour::link);
  return at == neighbours_.end() ? nullptr : &*at;
}
const Mesh::Neighbour* Mesh::find(LinkId link) const {
  const auto at = std::ranges::find(neighbours_, link, &Neighbour::link);
  return at == neighbours_.end() ? nullptr : &*at;
}

bool Mesh::has(LinkId link) const {
  const Neighbour* n = find(link);
  return n && n->confirmed;
}

bool Mesh::asks(LinkId link) const {
  const Neighbour* n = find(link);
  return n && !n->confirmed;
}

std::chrono::milliseconds Mesh::building_wait() const {
  const bool can_wait = context_.roster.census().by_pattern > 0 && context_.roster.gone().empty();
  return can_wait ? context_.config.mesh_shared_wait : std::chrono::milliseconds{0};
}

void Mesh::remember() {
  confirmed_.clear();
  for (const Neighbour& n : neighbours_)
    if (n.confirmed) confirmed_.push_back(n.link);
}

bool Mesh::is_ring_neighbour(const PeerId& peer) const {
  const Neighbours ring = context_.roster.neighbours(context_.self.id);
  const Neighbours theirs = context_.roster.neighbours(peer);
  const auto is = [](const MemberRecord* record, const PeerId& id) { return record && record->id == id; };
  return is(ring.before, peer) || is(ring.after, peer) || is(theirs.before, context_.self.id) ||
         is(theirs.after, context_.self.id);
}

bool Mesh::backs_off(Time now, const PeerId& peer) {
  std::erase_if(back_off_, [&](const BackOff& b) { return b.until <= now; });
  return std::ranges::find(back_off_, peer, &BackOff::peer) != back_off_.end();
}

void Mesh::on(Time now, const LinkInfo& from, const wire::Mesh& message, Effects& fx) {
  Neighbour* n = find(from.id);
  const auto answer = [&](wire::MeshVerb verb) {
    fx.send_within(building_wait(), from.id, Flow::control, wire::Mesh{context_.tag, verb});
  };
  const auto confirm = [&] {
    n->confirmed = true;
    remember();
  };
  switch (message.verb) {
    case wire::MeshVerb::ask: {
      const bool room = !context_.has_sponsor() &&
                        (confirmed_.size() < context_.config.mesh_max || is_ring_neighbour(from.peer));
      if (!n && (!room || neighbours_.size() >= 4 * context_.config.mesh_max))
        return answer(wire::MeshVerb::no);
      if (!n) {
        neighbours_.push_back({.link = from.id, .peer = from.peer, .asked = now});
        n = &neighbours_.back();
      }
      answer(wire::MeshVerb::yes);
      return confirm();
    }
    case wire::MeshVerb::yes:
      if (!n) return answer(wire::MeshVerb::leave);
      if (!n->confirmed) confirm();
      return;
    case wire::MeshVerb::no:
    case wire::MeshVerb::leave:
      if (!n) return;
      if (back_off_.size() < 64) back_off_.push_back({from.peer, now + context_.config.mesh_back_off});
      give_up(from.id);
      next_care_ = std::min(next_care_, now);
      return;
  }
}

void Mesh::on_link_down(Time now, LinkId link) {
  if (!find(link)) return;
  give_up(link);
  if (running_) next_care_ = std::min(next_care_, now + rng_.jitter(context_.config.mesh_every));
}

void Mesh::give_up(LinkId link) {
  std::erase_if(neighbours_, [&](const Neighbour& n) { return n.link == link; });
  remember();
}

void Mesh::leave(Effects& fx) {
  for (const Neighbour& n : neighbours_)
    fx.send(n.link, Flow::control, wire::Mesh{context_.tag, wire::MeshVerb::leave});
  neighbours_.clear();
  wished_.clear();
  remember();
  next_care_ = never;
  running_ = false;
  pace_.flushed();
  pace_.flushed_late();
}

void Mesh::on_member_joined(Time now) {
  if (!running_ || neighbours_.size() >= 2) return;
  next_care_ = std::min(next_care_, now + rng_.jitter(context_.config.have_after));
}

void Mesh::on_member_changed(Time now) {
  if (running_ && next_care_ == never) next_care_ = now + rng_.jitter(10 * context_.config.mesh_every);
}

void Mesh::on_interest(Time now, LinkId link) {
  Neighbour* n = find(link);
  if (!n || !n->confirmed) return;
  n->owed_all = true;
  pace_.soon(now + context_.config.have_after);
}

void Mesh::on_frontier(Time now) {
  if (BOATO_MUTANT(204)) return;  // never tells a frontier
  if (!neighbours_.empty()) pace_.on_change(now);
}

void Mesh::knows(LinkId link, StreamIndex stream, Seq upto) {
  Neighbour* n = find(link);
  if (!n) return;
  if (n->known.size() <= stream.raw()) n->known.resize(stream.raw() + 1);
  n->known[stream.raw()] = std::max(n->known[stream.raw()], upto);
}

void Mesh::knows_run(LinkId link, StreamIndex stream, SeqRange run) {
  Neighbour* n = find(link);
  if (!n) return;
  if (n->known.size() <= stream.raw()) n->known.resize(stream.raw() + 1);
  Seq& known = n->known[stream.raw()];
  if (run.first.raw() <= known.raw() + 1) known = std::max(known, run.last);
}

Seq Mesh::known(LinkId link, StreamIndex stream) const {
  const Neighbour* n = find(link);
  return n && n->known.size() > stream.raw() ? n->known[stream.raw()] : Seq{};
}

void Mesh::forget(StreamIndex stream) {
  for (Neighbour& n : neighbours_)
    if (n.known.size() > stream.raw()) n.known[stream.raw()] = Seq{};
}

void Mesh::holders(StreamIndex stream, Seq seq, std::vector<LinkId>& out) const {
  out.clear();
  for (const Neighbour& n : neighbours_)
    if (n.confirmed && n.known.size() > stream.raw() && n.known[stream.raw()] >= seq) out.push_back(n.link);
}

// NEWS takes the place of HAVE for a sparse stream.
bool Mesh::gets_news(LinkId link, const Stream& stream) const {
  if (!stream.sparse()) return false;
  const LinkInfo* info = context_.links.find(link);
  return !info || context_.takes_sparse(info->flags);
}

void Mesh::tell_all(LinkId link, Effects& fx) const {
  std::array<std::byte, have_bytes_max> room;
  HaveWriter writer{room};
  const auto send = [&] {
    if (!writer.empty()) fx.send(link, Flow::control, wire::Have{context_.tag, writer.written()});
    writer = HaveWriter{room};
  };
  context_.streams.each([&](StreamIndex, const Stream& s) {
    if ((s.frontier().raw() == 0 && s.above().empty()) || gets_news(link, s)) return;
    if (!writer.add(s)) {
      send();
      static_cast<void>(writer.add(s));
    }
  });
  send();
}

std::size_t Mesh::knowing(StreamIndex stream, Seq upto) const {
  return static_cast<std::size_t>(std::ranges::count_if(neighbours_, [&](const Neighbour& n) {
    return n.confirmed && n.known.size() > stream.raw() && n.known[stream.raw()] >= upto;
  }));
}

void Mesh::flush(Time now, Round round, Effects& fx) {
  std::array<std::byte, have_bytes_max> room;
  const std::uint64_t since = round == Round::full ? flushed_full_ : flushed_;
  const auto wait = pace_.hurries(now)     ? std::chrono::milliseconds{0}
                    : round == Round::full ? context_.config.have_late_wait
                                           : context_.config.have_wait;
  bool put_off = false;
  // The streams come newest first, so those above this version still flow.
  std::uint64_t paused = context_.streams.version();
  Time oldest_flow = never;
  if (round == Round::polite)
    context_.streams.each_changed(since, [&](StreamIndex index, const Stream&) {
      if (pace_.has_paused(now, context_.streams.last_change(index))) return false;
      oldest_flow = context_.streams.last_change(index);
      paused = context_.streams.version(index) - 1;
      return true;
    });
  // A polite round speaks to some neighbours, from another one on each time; all of them do the same.
  const std::size_t told_most = round == Round::polite ? context_.config.have_tell : neighbours_.size();
  const std::size_t from = neighbours_.empty() ? 0 : rng_.index(neighbours_.size());
  std::size_t told = 0;
  for (std::size_t i = 0; i < neighbours_.size(); ++i) {
    Neighbour& n = neighbours_[(from + i) % neighbours_.size()];
    if (!n.confirmed) continue;
    const MemberRecord* record = context_.roster.find(n.peer);
    if (record && !context_.receives(*record)) continue;  // takes no events: frontiers are nothing to it
    if (std::exchange(n.owed_all, false)) {
      tell_all(n.link, fx);
      continue;
    }
    HaveWriter writer{room};
    const auto send = [&] {
      if (writer.empty()) return;
      fx.send_within(wait, n.link, Flow::control, wire::Have{context_.tag, writer.written()});
      fx.count(Counter::have_sent);
      writer = HaveWriter{room};
    };
    context_.streams.each_changed(since, [&](StreamIndex index, const Stream& s) {
      const Seq known = n.known.size() > index.raw() ? n.known[index.raw()] : Seq{};
      if (known >= s.highest() || context_.streams.version(index) > paused || gets_news(n.link, s))
        return true;
      if (told >= told_most ||
          (round == Round::polite && knowing(index, s.highest()) >= context_.config.have_enough)) {
        put_off = true;
        return true;
      }
      if (!writer.add(s)) {
        send();
        static_cast<void>(writer.add(s));
      }
      return true;
    });
    told += writer.empty() ? 0 : 1;
    send();
  }
  flushed_ = paused;
  pace_.flushed();
  if (oldest_flow != never) return pace_.await_pause(now, oldest_flow);
  if (put_off) return pace_.put_off(now);
  if (round == Round::polite && flushed_full_ < since) return;  // an earlier round still owes something
  flushed_full_ = flushed_;
  pace_.flushed_late();
}

void Mesh::ask(Time now, const MemberRecord& member, Effects& fx) {
  const LinkInfo* link = context_.links.find(member.id);
  if (!link) {
    if (!member.dialable) return;
    fx.dial(dial_member(member));
    if (std::ranges::find(wished_, member.id, &Wished::peer) == wished_.end())
      wished_.push_back({member.id, now + context_.config.mesh_ask_timeout});
    return;
  }
  if (find(link->id)) return;
  neighbours_.push_back({.link = link->id, .peer = member.id, .asked = now});
  fx.send_within(building_wait(), link->id, Flow::control, wire::Mesh{context_.tag, wire::MeshVerb::ask});
}

void Mesh::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  if (std::erase_if(wished_, [&](const Wished& w) { return w.peer == link.peer; }) == 0) return;
  if (const MemberRecord* member = context_.roster.find(link.peer)) ask(now, *member, fx);
}

// A member that a link leads to already, a direct one if possible; null if a few tries find none.
const MemberRecord* Mesh::random_linked() {
  const auto links = context_.links.all();
  const MemberRecord* relayed = nullptr;
  for (int attempt = 0; attempt < (relayed ? 16 : 4) && !links.empty(); ++attempt) {
    const LinkInfo& link = links[rng_.index(links.size())];
    const MemberRecord* member = context_.roster.find(link.peer);
    if (!member || context_.roster.is_leaf(*member) || link.crowded || find(link.id)) continue;
    if (link.relays == 0) return member;
    relayed = member;
  }
  return relayed;
}

// The choice depends only on this peer and the members. All names under a pattern therefore get the same
// mesh, need no further links, and share the digests of its links.
void Mesh::ask_shared(Time now, std::size_t aim, Effects& fx) {
  const auto ring = context_.roster.routers();
  for (std::uint64_t draw = 0; draw < 2 * aim && neighbours_.size() + wished_.size() < aim; ++draw) {
    const MemberRecord& member = *ring[rank_of(ring, mix(context_.own_place() + draw)) % ring.size()].record;
    if (member.id != context_.self.id && (member.flags & wire::flag_guest) == 0 &&
        !context_.roster.suspected(member.id) && !backs_off(now, member.id))
      ask(now, member, fx);
  }
}

// Roles change slowly and one step at a time: ring neighbours at once, then random ones up to the aim; what
// is beyond the cap and not a ring neighbour is given up.
void Mesh::care(Time now, Effects& fx) {
  next_care_ = now + rng_.jitter(context_.config.mesh_every);
  std::erase_if(neighbours_, [&](const Neighbour& n) {
    return !n.confirmed && n.asked + context_.config.mesh_ask_timeout < now;
  });
  const Roster& roster = context_.roster;
  if (roster.routers().size() < 2) {
    if (neighbours_.empty()) next_care_ = never;  // until somebody joins
    return;
  }
  const Neighbours ring = roster.neighbours(context_.self.id);
  for (const MemberRecord* neighbour : {ring.before, ring.after})
    if (neighbour && !backs_off(now, neighbour->id)) ask(now, *neighbour, fx);

  const std::size_t random = roster.routers().size() <= context_.config.mesh_small_members
                                 ? context_.config.mesh_small
                                 : context_.config.mesh_random;
  const std::size_t aim = std::min(random + 2, roster.routers().size() - 1);
  std::erase_if(wished_, [&](const Wished& w) { return w.until <= now; });
  if (roster.census().by_pattern > 0 && !accepts_no_connections(context_.self, context_.links))
    ask_shared(now, aim, fx);
  for (int attempt = 0; attempt < 4 && neighbours_.size() + wished_.size() < aim; ++attempt) {
    // Half of them over links that exist, the others uniformly: a mesh of fingers alone would fall apart with
    // the tree.
    // A peer that accepts no connections would need a circuit for most others, so it takes existing links.
    const MemberRecord* member =
        attempt % 2 == 0 || accepts_no_connections(context_.self, context_.links) ? random_linked() : nullptr;
    if (!member) member = roster.random(rng_, context_.self.id);
    if (!member || roster.suspected(member->id) || backs_off(now, member->id)) continue;
    if ((member->flags & wire::flag_guest) != 0) continue;
    ask(now, *member, fx);
  }
  if (confirmed_.size() > context_.config.mesh_max) {
    for (const LinkId link : confirmed_) {
      const LinkInfo* info = context_.links.find(link);
      if (!info || is_ring_neighbour(info->peer)) continue;
      fx.send(link, Flow::control, wire::Mesh{context_.tag, wire::MeshVerb::leave});
      give_up(link);
      break;
    }
  }
  if (satisfied(aim))
    next_care_ = never;
  else if (neighbours_.size() >= aim)
    next_care_ = now + rng_.jitter(10 * context_.config.mesh_every);
  else if (roster.routers().size() <= context_.config.mesh_small_members)
    next_care_ = std::max(next_care_, next_candidate_at(now));
}

// A restarted member declines for each topic that it has not opened yet. Thousands of topics must not look
// for another neighbour every second meanwhile.
Time Mesh::next_candidate_at(Time now) const {
  Time first = now + context_.config.mesh_back_off;
  for (const RingMember& member : context_.roster.routers()) {
    const PeerId& id = member.record->id;
    const auto neighbour = std::ranges::find(neighbours_, id, &Neighbour::peer);
    const auto declined = std::ranges::find(back_off_, id, &BackOff::peer);
    if (neighbour != neighbours_.end()) {
      if (!neighbour->confirmed) first = std::min(first, neighbour->asked + context_.config.mesh_ask_timeout);
    } else if (id != context_.self.id) {
      first = std::min(first, declined == back_off_.end() ? now : declined->until);
    }
  }
  return first;
}

bool Mesh::satisfied(std::size_t aim) const {
  if (confirmed_.size() < neighbours_.size() || confirmed_.size() < aim || !wished_.empty()) return false;
  if (confirmed_.size() > context_.config.mesh_max) return false;
  const Neighbours ring = context_.roster.neighbours(context_.self.id);
  const auto held = [&](const MemberRecord* record) {
    return !record || std::ranges::find(neighbours_, record->id, &Neighbour::peer) != neighbours_.end();
  };
  return held(ring.before) && held(ring.after);
}

void Mesh::on_deadline(Time now, Effects& fx) {
  // Neighbours would pull the events over the thin link that is still sending them to others.
  const auto carries = [&](const LinkInfo& link) { return link.transfer.sent.has(context_.tag); };
  if (pace_.next_deadline() <= now && !pace_.hurries(now) &&
      std::ranges::any_of(context_.links.all(), carries))
    pace_.postpone(now);
  if (pace_.late_due(now) || (pace_.due(now) && pace_.hurries(now)))
    flush(now, Round::full, fx);
  else if (pace_.due(now))
    flush(now, Round::polite, fx);
  if (next_care_ <= now) care(now, fx);
}

void Mesh::check_invariants() const {
  for (const Neighbour& n : neighbours_) BOATO_CHECK(context_.links.find(n.link) != nullptr);
  BOATO_CHECK(confirmed_.size() <= neighbours_.size());
}

}  // namespace boato
