// SPDX-License-Identifier: Apache-2.0
// Contacts that the directory lists and the roster lacks. Such a contact may belong to another partition of
// the topic. Its entry is not merged before the contact itself answers, because an outdated directory would
// revive failed members. All members see the directory, so only the contact's neighbours on the ring compare
// rosters with it.
#pragma once

#include "overlay/roster/roster_context.hpp"

#include <vector>

namespace boato {

class UnknownContacts {
 public:
  explicit UnknownContacts(const RosterContext& ctx) : ctx_{ctx} {}

  // Returns true if the contact is unknown and this peer is responsible for it.
  [[nodiscard]] bool add(Time now, const RecordRef& contact);
  // Dials each contact that is due, or starts a comparison with it.
  void probe(Time now, Effects& fx);
  // A new link resumes the probes of its peer, however long ago they ended. False: it is no unknown contact.
  bool resume(Time now, const PeerId& peer);
  [[nodiscard]] bool has_probes(Time now) const;

  void check_invariants() const;

 private:
  struct Probe {
    RecordRef contact;
    Time next{};
    Time until{};
  };

  // The contact is a member, or it was removed with this entry or a later one.
  [[nodiscard]] bool known(const MemberRecord& contact) const;
  // This peer is one of the two members before `peer` on the ring, or one of the two after it.
  [[nodiscard]] bool ring_neighbour_of(const PeerId& peer) const;

  const RosterContext& ctx_;
  std::vector<Probe> probes_;  // The oldest comes first.
};

}  // namespace boato
