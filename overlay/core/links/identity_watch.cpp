// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/identity_watch.hpp"

#include "overlay/core/base/peer_context.hpp"

#include <algorithm>
#include <iterator>

namespace boato {
namespace {

constexpr Duration conflict_lasts = std::chrono::seconds{20};  // two of the dialer's longest pauses
constexpr std::size_t conflicts_max = 16;

}  // namespace

IdentityWatch::Conflict* IdentityWatch::note(Time now, const PeerId& id, const wire::AddressList& addresses) {
  std::erase_if(conflicts_, [&](const Conflict& c) { return now - c.last > conflict_lasts; });
  auto at = std::ranges::find(conflicts_, id, &Conflict::peer);
  if (at == conflicts_.end()) {
    if (conflicts_.size() >= conflicts_max && id != peer_.self.id) return nullptr;
    at = conflicts_.insert(at, {id, addresses, now, now});
  }
  at->last = now;
  return &*at;
}

void IdentityWatch::before_link_up(Time now, const LinkUp& up) {
  const LinkInfo* newer = peer_.links.find(up.peer);
  if (!newer || newer->incarnation <= up.incarnation) return;
  Conflict* conflict = note(now, up.peer, up.addresses);
  if (!conflict) return;
  // The existing link may be half-open, if its peer has restarted with a lower incarnation. A ping tells.
  conflict->proven = conflict->proven || newer->last_heard > conflict->first;
  peer_.membership.suspect_link(newer->id);
  if (!conflict->proven) return;
  if (both_introduce(peer_.self, newer->flags))
    peer_.fx.send(newer->id, Flow::control, wire::SharedIdentity{up.addresses});
  if (both_introduce(peer_.self, up.flags))
    peer_.fx.send(up.link, Flow::control, wire::SharedIdentity{newer->addresses});
}

void IdentityWatch::on(Time now, const LinkInfo&, const wire::SharedIdentity& message) {
  on_twin(now, message.other);
}

void IdentityWatch::on_twin(Time now, const wire::AddressList& addresses) {
  note(now, peer_.self.id, addresses)->proven = true;
}

std::vector<IdentityWatch::Conflict> IdentityWatch::conflicts(Time now) const {
  std::vector<Conflict> proven;
  std::ranges::copy_if(conflicts_, std::back_inserter(proven),
                       [&](const Conflict& c) { return c.proven && now - c.last <= conflict_lasts; });
  return proven;
}

}  // namespace boato
