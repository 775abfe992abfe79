// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/neighbour_admission.hpp"

#include "overlay/membership/mutants.hpp"

namespace boato {

void NeighbourAdmission::on(Time now, const LinkInfo& from, const wire::Neighbor& m, Effects& fx) {
  // A leaf is no neighbour, so it gets no gossip.
  if (from.leads_to_leaf() && !context_.is_guest()) {
    wire::Samples others;
    passive_.sample(now, from.peer, context_.config.active_target, others.samples);
    fx.send(from.id, Flow::control, wire::Accept{active_.degree()});
    return fx.send(from.id, Flow::control, others);
  }
  passive_.observe(now, from);
  // The sender is a neighbour already, so the request is only confirmed.
  if (active_.set_degree(from.id, m.degree))
    return fx.send(from.id, Flow::control, wire::Accept{active_.degree()});
  // Both ends have asked each other at the same time.
  if (const auto* own = finder_.find(from.peer); own && own->link == from.id && active_.below_cap())
    return accept(now, from, m.degree, fx);
  if (context_.is_guest())
    return active_.below_target() ? accept(now, from, m.degree, fx) : edges_.refuse(now, from, fx);
  // A guest does not count towards the degree.
  if (from.flags & wire::flag_guest) return accept(now, from, m.degree, fx);

  switch (m.want) {
    case wire::Want::splice:
      if (active_.degree() <= active_.target() || healer_.expects_splice(now))
        return accept(now, from, m.degree, fx);
      return edges_.refuse(now, from, fx);
    case wire::Want::heal:
      accept(now, from, m.degree, fx);
      if (active_.find(from.peer)) healer_.on_healed(now, from, fx);
      return;
    case wire::Want::urgent:
      // An isolated peer does not wait for a splice.
      if (m.degree == 0) {
        edges_.make_room(now, fx);
      } else if (!active_.below_target()) {
        if (splice_in(now, from, fx)) return;
        edges_.make_room(now, fx);
      }
      return accept(now, from, m.degree, fx);
    case wire::Want::normal:
    default:
      if (active_.below_target()) return accept(now, from, m.degree, fx);
      // A splice gives the sender two edges, so the sender must lack at least two.
      if (m.degree + 2 <= context_.config.active_target && splice_in(now, from, fx)) return;
      return edges_.refuse(now, from, fx);
  }
}

// ACCEPT adds a neighbour only if it answers a request of this peer.
void NeighbourAdmission::on(Time now, const LinkInfo& from, const wire::Accept& m, Effects& fx) {
  if (active_.set_degree(from.id, m.degree)) return;
  const auto* request = finder_.find(from.peer);
  const bool requested =
      (request && request->link == from.id) || BOATO_MUTANT(mutant::unrequested_accept_counts);
  const bool heals = request && request->want == wire::Want::heal;
  // A node of an earlier release cannot be a parent, but it may know one.
  if (context_.self.is_leaf() && (from.flags & wire::flag_serves_leaves) == 0)
    passive_.shuffle(now, from.id, fx);
  if (!requested || !edges_.add(from, m.degree)) return edges_.disconnect(now, from, CloseReason::full, fx);
  splicer_.on_edge_confirmed(now, from.peer, fx);
  if (heals) healer_.on_healed(now, from, fx);
}

void NeighbourAdmission::on(Time now, const LinkInfo& from, const wire::Refuse& m, Effects& fx) {
  passive_.learn(now, m.samples.span());
  finder_.end_request(from.peer);
  finder_.start_cooldown(now, from.peer, context_.config.relink_after);
  splicer_.on_refused(now, from.peer, fx);
  finder_.retry_by(now + context_.config.fill_every / 4);
}

void NeighbourAdmission::accept(Time now, const LinkInfo& from, std::uint32_t their_degree, Effects& fx) {
  if (edges_.accept(now, from, their_degree, fx)) splicer_.on_edge_confirmed(now, from.peer, fx);
}

bool NeighbourAdmission::splice_in(Time now, const LinkInfo& from, Effects& fx) {
  return splicer_.begin(now, sample_of(from), /*answer_owed=*/true, fx);
}

}  // namespace boato
