// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/active_view.hpp"

#include "overlay/base/check.hpp"
#include "overlay/membership/mutants.hpp"

namespace boato {

const ActivePeer* ActiveView::find(LinkId link) const {
  const auto at = std::ranges::find(peers_, link, &ActivePeer::link);
  return at != peers_.end() ? &*at : nullptr;
}

const ActivePeer* ActiveView::find(const PeerId& peer) const {
  const auto at = std::ranges::find(peers_, peer, &ActivePeer::peer);
  return at != peers_.end() ? &*at : nullptr;
}

ActivePeer* ActiveView::edit(LinkId link) { return const_cast<ActivePeer*>(find(link)); }

bool ActiveView::is_full_peer(const ActivePeer& neighbour) const {
  const LinkInfo* link = context_.links.find(neighbour.link);
  return link && !(link->flags & wire::flag_guest);
}

bool ActiveView::add(const LinkInfo& link, std::uint32_t their_degree) {
  const bool can_be_parent =
      (link.flags & (wire::flag_serves_leaves | wire::flag_guest)) == wire::flag_serves_leaves;
  if (context_.self.is_leaf() && (!can_be_parent || !peers_.empty())) return false;
  // A peer that accepts no connections is never advertised, so it may have no other way into the overlay.
  const bool stranded = (link.flags & wire::flag_no_inbound) != 0 && their_degree == 0 && !below_cap();
  const bool attached = (link.flags & wire::flag_guest) != 0 || stranded;
  const bool full = attached ? peers_.size() - degree_ >= context_.config.attached_max : !below_cap();
  if (full && !BOATO_MUTANT(mutant::active_view_has_no_cap)) return false;
  peers_.push_back({.peer = link.peer, .link = link.id, .degree = their_degree, .attached = attached});
  degree_ += attached ? 0 : 1;
  changed_ = true;
  return true;
}

bool ActiveView::remove(LinkId link) {
  const auto at = std::ranges::find(peers_, link, &ActivePeer::link);
  if (at == peers_.end()) return false;
  degree_ -= at->attached ? 0 : 1;
  peers_.erase(at);
  changed_ = true;
  return true;
}

bool ActiveView::set_degree(LinkId link, std::uint32_t their_degree) {
  ActivePeer* neighbour = edit(link);
  if (neighbour) neighbour->degree = their_degree;
  return neighbour != nullptr;
}

void ActiveView::clear() {
  peers_.clear();
  degree_ = 0;
  changed_ = true;
}

std::uint32_t ActiveView::count_disagreements(LinkId link, bool agrees) {
  ActivePeer* neighbour = edit(link);
  if (!neighbour) return 0;
  neighbour->disagreements = agrees ? 0 : neighbour->disagreements + 1;
  return neighbour->disagreements;
}

void ActiveView::reserve(LinkId link, Time until) {
  if (ActivePeer* neighbour = edit(link)) neighbour->reserved_until = until;
}

// Only the end with the lower key drops a surplus edge.
const ActivePeer* ActiveView::select_surplus(Time now) {
  const ActivePeer* selected = nullptr;
  for (ActivePeer& neighbour : peers_) {
    if (!is_surplus(neighbour)) {
      neighbour.surplus_since = never;
    } else if (neighbour.surplus_since == never) {
      neighbour.surplus_since = now;
    } else if (now - neighbour.surplus_since >= context_.config.trim_after &&
               context_.self.id < neighbour.peer && neighbour.reserved_until < now) {
      selected = &neighbour;
    }
  }
  return selected;
}

void ActiveView::check_invariants() const {
  BOATO_CHECK(std::cmp_equal(degree_, std::ranges::count(peers_, false, &ActivePeer::attached)));
  BOATO_CHECK(degree_ <= std::max(cap(), context_.config.active_max));
  for (const ActivePeer& neighbour : peers_) {
    const LinkInfo* link = context_.links.find(neighbour.link);
    BOATO_CHECK(link && link->peer == neighbour.peer);
    BOATO_CHECK(find(neighbour.peer) == &neighbour && find(neighbour.link) == &neighbour);
  }
}

}  // namespace boato
