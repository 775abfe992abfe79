// SPDX-License-Identifier: Apache-2.0
// Spreads the access rules, and keeps denied and banned peers from linking.
// A new rule is sent on every link, but to a leaf only if it follows the subject. The ends of a new link
// compare their tables. An overlay without rules sends nothing.
#pragma once

#include "overlay/access/ban_list.hpp"
#include "overlay/core/access/foreign_authority.hpp"
#include "overlay/core/access/rule_eraser.hpp"
#include "overlay/core/access/rule_feed.hpp"
#include "overlay/core/access/rule_gate.hpp"
#include "overlay/core/access/ticket_guard.hpp"
#include "overlay/core/access/verdict_feed.hpp"

#include <vector>

namespace boato {

class AccessGossip {
 public:
  AccessGossip(PeerContext& peer, const TopicTable& topics)
      : peer_{peer}, bans_{peer.config.access.first_ban}, scope_{peer, topics, sync_}, guard_{peer, topics} {}

  // Merges statements of the application or of an earlier run. The result is that of the worst.
  AccessTable::Merge add(Time now, Bytes statements);
  // False: this leaf waits for its source's answer about the subject.
  [[nodiscard]] bool ask_for(Time now, const PeerId& subject);

  // Sends this peer's new ticket to the nodes that it has dialled.
  void present_ticket(Bytes ticket);

  // Unless it is `none`, the caller must close the link. A denied peer is sent its denial first.
  [[nodiscard]] CloseReason admit(Time now, const LinkUp& up);
  void on_link_up(Time now, const LinkInfo& link);
  // Bans the senders of the bad signatures among the pending effects.
  void ban_forgers(Time now);
  void finish_step(Time now);
  void sweep(Time now);

  // More rules are on their way over this link.
  [[nodiscard]] bool is_fetching(LinkId link) const { return sync_.is_fetching(link); }
  [[nodiscard]] RuleSync& sync() { return sync_; }
  [[nodiscard]] TicketGuard& guard() { return guard_; }
  [[nodiscard]] RuleGate& gate() { return gate_; }
  [[nodiscard]] const RuleGate& gate() const { return gate_; }
  [[nodiscard]] const RuleEraser& eraser() const { return eraser_; }
  [[nodiscard]] const ForeignAuthority& foreign() const { return foreign_; }

  void on(Time now, const LinkInfo& from, const wire::AccessQuery& message);
  void on(const LinkInfo& from, const wire::AccessVerdict& message);
  void on(Time now, const LinkInfo& from, const wire::AccessRules& message);

 private:
  // `from` is null for the statements of add(). The subjects whose rules have changed are put into `changed`.
  AccessTable::Merge merge(Time now, const LinkInfo* from, Bytes statements, std::vector<PeerId>& changed);
  [[nodiscard]] CloseReason take_ticket(Time now, const PeerId& holder, Bytes ticket);
  [[nodiscard]] CloseReason admit_holder(Time now, const LinkUp& up);
  [[nodiscard]] bool is_wanted(Time now, const LinkInfo& from, const wire::StatementView& statement) const;
  void on_changed(Time now, const LinkInfo* from, std::vector<PeerId> subjects);
  void spread(const std::vector<PeerId>& subjects, LinkId except);
  void send_digests();
  void forget_closed_links();

  PeerContext& peer_;
  BanList bans_;
  ForeignAuthority foreign_{peer_.self, peer_.links};
  RuleSync sync_{peer_};
  RuleEraser eraser_{peer_, sync_};
  RuleFeed feed_{peer_};
  RuleScope scope_;
  RuleGate gate_{peer_, scope_};
  TicketGuard guard_;
  VerdictFeed verdicts_{peer_};
  Time erase_tickets_at_{};
  std::vector<LinkId> links_;  // that the classes above may know
  std::uint64_t links_revision_ = 0;
  std::optional<LinkId> digest_after_;  // Too many rules have come to send them on. This link may bring more.
};

}  // namespace boato
