// SPDX-License-Identifier: Apache-2.0
// Spreads the access rules, and keeps denied and banned peers from linking.
// A new rule is sent on every link. The ends of a new link compare digests, and fetch pages of rules if they
// differ. An overlay without rules sends nothing.
#pragma once

#include "overlay/access/ban_list.hpp"
#include "overlay/core/access/foreign_authority.hpp"
#include "overlay/core/base/peer_context.hpp"

#include <set>
#include <vector>

namespace boato {

class AccessGossip {
 public:
  explicit AccessGossip(PeerContext& peer) : peer_{peer}, bans_{peer.config.access.first_ban} {}

  // Merges one statement of the application or of an earlier run.
  AccessTable::Merge add(Bytes statement);

  // False: the caller must close the link. A denied peer is sent its denial first.
  [[nodiscard]] bool admit(Time now, const LinkUp& up);
  void on_link_up(const LinkInfo& link);
  // Bans the senders of the bad signatures among the pending effects.
  void ban_forgers(Time now);

  // More pages of rules are on their way over this link.
  [[nodiscard]] bool is_fetching(LinkId link) const { return fetching_.contains(link); }
  [[nodiscard]] const ForeignAuthority& foreign() const { return foreign_; }

  void on(const LinkInfo& from, const wire::AccessDigest& message);
  void on(const LinkInfo& from, const wire::AccessFetch& message);
  void on(Time now, const LinkInfo& from, const wire::AccessRules& message);

 private:
  [[nodiscard]] bool speaks_access(std::uint32_t flags) const;
  void append_rules_of(const PeerId& subject, std::vector<std::byte>& out) const;
  void spread(Bytes statements, LinkId except);

  PeerContext& peer_;
  BanList bans_;
  ForeignAuthority foreign_{peer_.self, peer_.links};
  std::set<LinkId> fetching_;
  bool digest_due_ = false;  // rules were merged that were too many to send on
};

}  // namespace boato
