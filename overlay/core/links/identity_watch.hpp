// SPDX-License-Identifier: Apache-2.0
// Detects two running peers with one identity, such as clones of a disk. The evidence is a handshake of an
// older incarnation, followed by a frame from the newer one. The peer that sees both notifies both.
#pragma once

#include "overlay/core/links/introductions.hpp"

#include <vector>

namespace boato {

class IdentityWatch {
 public:
  struct Conflict {
    PeerId peer;                  // this peer's own id if it is one of the two
    wire::AddressList addresses;  // of the older incarnation, or of this peer's twin
    Time first{}, last{};         // of the evidence
    bool proven = false;
  };

  explicit IdentityWatch(PeerContext& peer) : peer_{peer} {}

  // Call it before the link is added or closed as a duplicate.
  void before_link_up(Time now, const LinkUp& up);
  void on(Time now, const LinkInfo& from, const wire::SharedIdentity& message);
  // Reports a peer with this peer's id and another incarnation, found at `addresses`.
  void on_twin(Time now, const wire::AddressList& addresses);
  // The proven conflicts with recent evidence.
  [[nodiscard]] std::vector<Conflict> conflicts(Time now) const;

 private:
  // Null if too many conflicts are known.
  Conflict* note(Time now, const PeerId& id, const wire::AddressList& addresses);

  PeerContext& peer_;
  std::vector<Conflict> conflicts_;
};

}  // namespace boato
