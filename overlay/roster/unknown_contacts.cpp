// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/unknown_contacts.hpp"

#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <algorithm>

namespace boato {

bool UnknownContacts::add(Time now, const RecordRef& contact) {
  if (known(*contact) || !ring_neighbour_of(contact->id)) return false;
  std::erase_if(probes_, [&](const Probe& p) { return p.contact->id == contact->id; });
  if (probes_.size() >= ctx_.config.reach_outs_max) probes_.erase(probes_.begin());
  probes_.push_back({contact, now, now + ctx_.config.reach_out_for});
  return true;
}

// A dial may fail, and a new link may be replaced before the comparison ends. Probes therefore repeat until
// the contact is known or its time is over.
void UnknownContacts::probe(Time now, Effects& fx) {
  std::erase_if(probes_, [&](const Probe& p) { return known(*p.contact); });
  for (Probe& p : probes_) {
    if (p.next > now || p.until <= now) continue;
    p.next = now + ctx_.config.digest_every;
    if (const LinkInfo* link = ctx_.links.find(p.contact->id))
      send_roster_digest(ctx_, link->id, fx);
    else
      fx.dial(dial_member(*p.contact));
  }
}

bool UnknownContacts::resume(Time now, const PeerId& peer) {
  const auto probe = std::ranges::find(probes_, peer, [](const Probe& p) { return p.contact->id; });
  if (probe == probes_.end()) return false;
  if (probe->until <= now) probe->until = now + ctx_.config.reach_out_for;
  return true;
}

bool UnknownContacts::has_probes(Time now) const {
  return std::ranges::any_of(probes_, [&](const Probe& p) { return now < p.until; });
}

bool UnknownContacts::known(const MemberRecord& contact) const {
  if (ctx_.roster.find(contact.id)) return true;
  const Gone* gone = ctx_.roster.find_gone(contact.id);
  return gone && gone->last->entry_version() >= contact.entry_version();
}

bool UnknownContacts::ring_neighbour_of(const PeerId& peer) const {
  const auto ring = ctx_.roster.routers();
  const std::size_t two_before = rank_of(ring, ring_place(peer)) + 2 * ring.size() - 2;
  for (std::size_t i = two_before; i < two_before + 4; ++i)
    if (ring[i % ring.size()].record->id == ctx_.self.id) return true;
  return false;
}

void UnknownContacts::check_invariants() const { BOATO_CHECK(probes_.size() <= ctx_.config.reach_outs_max); }

}  // namespace boato
