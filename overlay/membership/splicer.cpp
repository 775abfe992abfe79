// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/splicer.hpp"

#include "overlay/base/check.hpp"
#include "overlay/membership/mutants.hpp"

#include <algorithm>

namespace boato {

bool Splicer::begin(Time now, const wire::PeerSample& newcomer, bool answer_owed, Effects& fx) {
  if (splices_.size() >= context_.config.splices_max || !may_advertise(newcomer)) return false;
  if (std::ranges::count(splices_, newcomer.id, &Splice::newcomer) > 0) return false;
  const ActivePeer* partner = active_.random([&](const ActivePeer& neighbour) {
    return neighbour.peer != newcomer.id && neighbour.reserved_until < now && active_.is_full_peer(neighbour);
  });
  if (!partner) return false;
  const Splice splice{.token = context_.new_token(),
                      .newcomer = newcomer.id,
                      .edge = partner->link,
                      .deadline = now + context_.config.splice_within,
                      .initiator = true,
                      .answer_owed = answer_owed,
                      .linked_here = active_.find(newcomer.id) != nullptr};
  active_.reserve(splice.edge, splice.deadline);
  splices_.push_back(splice);
  wire::Splice m;
  m.token = splice.token;
  m.peer.push_back(newcomer);
  fx.send(splice.edge, Flow::control, m);
  return true;
}

void Splicer::on(Time now, const LinkInfo& from, const wire::Splice& m, Effects& fx) {
  if (m.peer.empty()) return;
  const wire::PeerSample& newcomer = m.peer[0];
  const ActivePeer* initiator = active_.find(from.id);
  const bool edge_free = initiator && initiator->reserved_until < now;
  const bool has_room = splices_.size() < context_.config.splices_max && active_.below_cap();
  // The request fails if the newcomer is this peer or one of its neighbours.
  const bool agreed = edge_free && has_room && !context_.is_guest() &&
                      finder_.request(now, newcomer.id, newcomer.addresses, wire::Want::splice, fx);
  fx.send(from.id, Flow::control,
          wire::SpliceAnswer{m.token, agreed ? wire::SpliceState::agreed : wire::SpliceState::refused});
  if (!agreed) return;
  const Time deadline = now + context_.config.splice_within;
  active_.reserve(from.id, deadline);
  splices_.push_back({.token = m.token, .newcomer = newcomer.id, .edge = from.id, .deadline = deadline});
}

void Splicer::on(Time now, const LinkInfo& from, const wire::SpliceAnswer& m, Effects& fx) {
  const auto at = std::ranges::find_if(
      splices_, [&](const Splice& s) { return s.initiator && s.token == m.token && s.edge == from.id; });
  if (at == splices_.end()) return;
  const auto index = static_cast<std::size_t>(at - splices_.begin());
  switch (m.state) {
    case wire::SpliceState::agreed:
      if (!at->linked_here) request_newcomer(now, index, fx);
      return;
    case wire::SpliceState::linked: at->linked_there = true; return try_finish(now, index, fx);
    case wire::SpliceState::refused:
    default: return abort(now, index, fx);
  }
}

void Splicer::request_newcomer(Time now, std::size_t index, Effects& fx) {
  const PeerId newcomer = splices_[index].newcomer;
  // The request needs an address only if there is no link to the newcomer.
  const KnownPeer* known = passive_.known().find(newcomer);
  if (!finder_.request(now, newcomer, known ? known->addresses : wire::AddressList{}, wire::Want::splice, fx))
    abort(now, index, fx);
}

void Splicer::on_edge_confirmed(Time now, const PeerId& peer, Effects& fx) {
  for (std::size_t i = splices_.size(); i-- > 0;) {
    if (splices_[i].newcomer != peer || splices_[i].linked_here) continue;
    splices_[i].linked_here = true;
    if (splices_[i].initiator) {
      try_finish(now, i, fx);
    } else {
      const Splice done = take(i);
      fx.send(done.edge, Flow::control, wire::SpliceAnswer{done.token, wire::SpliceState::linked});
    }
  }
}

void Splicer::try_finish(Time now, std::size_t index, Effects& fx) {
  if (!splices_[index].linked_here) return;
  if (!splices_[index].linked_there && !BOATO_MUTANT(mutant::splice_cuts_edge_early)) return;
  const Splice done = take(index);
  const LinkInfo* link = context_.links.find(done.edge);
  if (!link || !active_.find(done.edge)) return;
  BOATO_CHECK(done.linked_here && done.linked_there);  // Otherwise the cut would lower a peer's degree.
  fx.count(Counter::splices);
  edges_.disconnect(now, *link, CloseReason::splice, fx);
}

void Splicer::abort(Time now, std::size_t index, Effects& fx) {
  const Splice splice = take(index);
  active_.reserve(splice.edge, Time{});
  const LinkInfo* link = context_.links.find(splice.newcomer);
  if (!link) return;
  if (const ActivePeer* newcomer = active_.find(splice.newcomer)) {
    // The splice is half done. The initiator drops its new edge if neither end needs it.
    if (splice.initiator && active_.is_surplus(*newcomer))
      edges_.disconnect(now, *link, CloseReason::full, fx);
    return;
  }
  if (!splice.answer_owed) return;
  // The newcomer is accepted while there is room. A surplus edge is trimmed later.
  if (!active_.below_cap())
    edges_.refuse(now, *link, fx);
  else if (edges_.accept(now, *link, 0, fx))
    on_edge_confirmed(now, link->peer, fx);
}

// An abort can accept the newcomer and so finish other splices. The index is therefore checked in each step.
template <class Predicate>
void Splicer::abort_if(Time now, Predicate doomed, Effects& fx) {
  for (std::size_t i = splices_.size(); i-- > 0;)
    if (i < splices_.size() && doomed(splices_[i])) abort(now, i, fx);
}

Splicer::Splice Splicer::take(std::size_t index) {
  const Splice splice = splices_[index];
  splices_.erase(splices_.begin() + static_cast<std::ptrdiff_t>(index));
  return splice;
}

void Splicer::on_refused(Time now, const PeerId& peer, Effects& fx) {
  const auto waits_for_peer = [&](const Splice& s) { return s.newcomer == peer && !s.linked_here; };
  abort_if(now, waits_for_peer, fx);
}

void Splicer::on_link_down(Time now, LinkId link, Effects& fx) {
  const auto uses_link = [&](const Splice& s) { return s.edge == link; };
  abort_if(now, uses_link, fx);
}

void Splicer::on_deadline(Time now, Effects& fx) {
  const auto expired = [&](const Splice& s) { return s.deadline <= now; };
  abort_if(now, expired, fx);
}

Time Splicer::next_deadline() const {
  Time at = never;
  for (const Splice& splice : splices_) at = std::min(at, splice.deadline);
  return at;
}

void Splicer::check_invariants() const { BOATO_CHECK(splices_.size() <= context_.config.splices_max); }

}  // namespace boato
