// SPDX-License-Identifier: Apache-2.0
// Tells each linked holder of a ticket what the peers that it deals with may do. The rules themselves would
// show it the names of other topics, so it gets *verdicts*: the patterns that overlap its own rights.
// A verdict has no expiry. This peer sends a new one instead, so the holder's clock does not matter.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>

namespace boato {

class VerdictFeed {
 public:
  explicit VerdictFeed(PeerContext& peer) : peer_{peer} {}

  // The holder gets the verdict about itself.
  void on_link_up(Time now, const LinkInfo& link);
  void on_link_down(LinkId link) { holders_.erase(link); }
  // `follow` and `forget`.
  void on(Time now, const LinkInfo& from, const wire::AccessQuery& message);
  // Sends the verdicts that new rules and tickets have changed.
  void finish_step(Time now);
  // Sends the verdicts that the time has changed.
  void sweep(Time now);

 private:
  struct Holder {
    PeerId id;
    std::map<PeerId, std::size_t> told{};  // the hash of the last verdict about each followed subject
    std::uint64_t first_expiry_us = UINT64_MAX;
  };

  [[nodiscard]] Rights visible_rights(Time now, const PeerId& holder, const PeerId& subject) const;
  void tell(Time now, LinkId link, Holder& holder, const PeerId& subject);
  void tell_all(Time now, LinkId link, Holder& holder);

  PeerContext& peer_;
  std::map<LinkId, Holder> holders_;
  std::uint64_t revision_ = 0;
};

}  // namespace boato
