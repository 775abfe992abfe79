// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/access_gossip.hpp"

#include <algorithm>
#include <utility>

namespace boato {

AccessTable::Merge AccessGossip::add(Time now, Bytes statements) {
  if (statements.empty()) return AccessTable::Merge::malformed;
  std::vector<PeerId> changed;
  const AccessTable::Merge merged = merge(now, nullptr, statements, changed);
  on_changed(now, nullptr, std::move(changed));
  finish_step(now);
  return merged;
}

bool AccessGossip::ask_for(Time now, const PeerId& subject) {
  if (!peer_.access.is_partial()) return true;
  const bool is_known = scope_.need(now, subject);
  scope_.finish_step(now);
  return is_known;
}

// An older release sends a leaf every new rule. A peer with a slow clock still has expired tickets.
bool AccessGossip::is_wanted(Time now, const LinkInfo& from, const wire::StatementView& statement) const {
  wire::AccessRule rule;
  if (statement.type == wire::StatementType::ticket && wire::decode_record(statement.body, rule))
    return peer_.access.has_authority() && peer_.self.wall_us(now) < rule.expires_us;
  return !peer_.access.is_partial() || speaks_access_scopes(peer_.self, from.flags) ||
         !wire::decode_record(statement.body, rule) || scope_.wants(rule.subject);
}

AccessTable::Merge AccessGossip::merge(Time now, const LinkInfo* from, Bytes statements,
                                       std::vector<PeerId>& changed) {
  using Merged = AccessTable::Merge;
  Merged worst = Merged::changed;
  wire::StatementView statement;
  for (; !statements.empty() && worst < Merged::malformed;
       statements = statements.subspan(statement.whole.size())) {
    if (!wire::parse_statement(statements, statement)) return Merged::malformed;
    if (from && !is_wanted(now, *from, statement)) continue;
    const std::uint64_t before = peer_.access.revision();
    const Merged merged = peer_.access.merge(statement);
    worst = std::max(worst, merged);
    if (peer_.access.revision() != before) changed.push_back(peer_.access.changed_since(before)->front());
    if (!from) continue;
    if (merged == Merged::not_allowed && statement.issuer != peer_.config.access.authority &&
        statement.type != wire::StatementType::ticket)
      foreign_.on_refused(from->id, statement);
    if (merged == Merged::not_allowed) peer_.fx.drop(DropReason::not_allowed, {}, statement.issuer);
    if (merged == Merged::full) peer_.fx.drop(DropReason::rules_full, {}, statement.issuer);
  }
  return worst;
}

void AccessGossip::on_changed(Time now, const LinkInfo* from, std::vector<PeerId> subjects) {
  if (subjects.empty()) return;
  subjects.erase(std::unique(subjects.begin(), subjects.end()), subjects.end());
  // A lapsed grant is not passed on, or the peers that have erased it would send it around for ever.
  std::erase_if(subjects, [&](const PeerId& subject) {
    if (peer_.access.is_partial()) scope_.follow(subject);
    if (peer_.access.is_partial() || !eraser_.is_erasable(now, subject)) return false;
    if (from && from->leads_to_leaf()) {
      peer_.access.erase_grants(subject);
    } else {
      eraser_.postpone(now);
      sync_.forget_erased();
    }
    return !peer_.access.rules().contains({subject, false});
  });
  // A leaf's neighbours hear from each other what it has heard from one of them.
  if (!subjects.empty() && !(from && peer_.access.is_partial())) spread(subjects, from ? from->id : LinkId{});
  // A denied peer has got the rule too. Its link closes behind it.
  for (const PeerId& subject : subjects)
    if (const LinkInfo* link = peer_.links.find(subject); link && peer_.access.denied(subject))
      peer_.fx.close(link->id, CloseReason::denied);
  if (from) peer_.directory.on_rules_changed(now);
}

void AccessGossip::spread(const std::vector<PeerId>& subjects, LinkId except) {
  std::vector<std::byte> news, tickets;
  bool is_few = true;
  for (const PeerId& subject : subjects) {
    is_few = news.size() + tickets.size() <= pushed_rule_bytes_max;
    if (!is_few) break;
    peer_.access.append_rules_of(subject, news);
    peer_.access.append_ticket_of(subject, tickets);
  }
  for (const LinkInfo& link : peer_.links.all()) {
    if (link.id == except || link.is_keyless || !speaks_access(peer_.self, link.flags)) continue;
    if (feed_.serves(link.id)) {
      feed_.send_changes(link.id, subjects);
    } else if (is_few) {
      if (!news.empty()) peer_.fx.send(link.id, Flow::control, wire::AccessRules{news, {}});
      if (!tickets.empty() && !link.leads_to_leaf() && speaks_access_scopes(peer_.self, link.flags))
        peer_.fx.send(link.id, Flow::control, wire::AccessRules{tickets, {}});
    }
  }
  if (!is_few) digest_after_ = except;
}

void AccessGossip::send_digests() {
  for (const LinkInfo& link : peer_.links.all())
    if (!feed_.serves(link.id)) sync_.send_digest(link);
}

void AccessGossip::present_ticket(Bytes ticket) {
  for (const LinkInfo& link : peer_.links.all())
    if (link.relays == 0) peer_.fx.send(link.id, Flow::control, wire::AccessRules{ticket, {}});
}

// Only a ticket that is valid here and now spreads, so a stranger cannot fill the tables.
CloseReason AccessGossip::take_ticket(Time now, const PeerId& holder, Bytes ticket) {
  wire::StatementView statement;
  const bool is_whole = wire::parse_statement(ticket, statement) && statement.whole.size() == ticket.size();
  const auto rule = is_whole ? decode_rule(statement) : std::nullopt;
  if (!rule || !rule->is_ticket || rule->subject != holder ||
      !wire::statement_holds(*peer_.self.crypto, peer_.self.network, statement))
    return CloseReason::ticket_invalid;
  if (const CloseReason why = peer_.access.judge_ticket(now, *rule); why != CloseReason::none) return why;
  const AccessTable::Merge merged = peer_.access.merge(statement);
  if (merged == AccessTable::Merge::changed) spread({holder}, LinkId{});
  if (merged == AccessTable::Merge::full) return CloseReason::full;
  return merged < AccessTable::Merge::not_allowed ? CloseReason::none : CloseReason::ticket_invalid;
}

// A holder must be a leaf that nobody dials, or other peers would rely on it.
CloseReason AccessGossip::admit_holder(Time now, const LinkUp& up) {
  constexpr std::uint32_t roles = wire::leaf_flags | wire::flag_storage | wire::flag_relay;
  if (!peer_.access.has_authority() || (up.flags & roles) != wire::leaf_flags || !up.addresses.empty())
    return CloseReason::ticket_invalid;
  if (peer_.access.is_partial()) return CloseReason::none;  // Its frames wait for the parent's answer.
  return up.relays == 0 ? take_ticket(now, up.peer, up.ticket) : peer_.access.judge_holder(now, up.peer);
}

CloseReason AccessGossip::admit(Time now, const LinkUp& up) {
  if (!peer_.access.denied(up.peer)) {
    if (bans_.holds(now, up.peer)) return CloseReason::denied;
    return up.is_keyless && !peer_.self.holds_ticket ? admit_holder(now, up) : CloseReason::none;
  }
  std::vector<std::byte> denial;
  peer_.access.append_rules_of(up.peer, denial);
  if (speaks_access(peer_.self, up.flags))
    peer_.fx.send(up.link, Flow::control, wire::AccessRules{denial, {}});
  return CloseReason::denied;
}

// The rules of the two ends go first, so that neither has to wait for its grant.
void AccessGossip::on_link_up(Time now, const LinkInfo& link) {
  if (peer_.access.is_partial()) forget_closed_links();
  links_.push_back(link.id);
  if (peer_.access.is_partial()) scope_.on_link_up(now, link);
  if (link.is_keyless && link.relays == 0 && !peer_.self.holds_ticket) verdicts_.on_link_up(now, link);
  if (peer_.access.rules().empty() || link.is_keyless || !speaks_access(peer_.self, link.flags)) return;
  std::vector<std::byte> ends;
  peer_.access.append_rules_of(link.peer, ends);
  peer_.access.append_rules_of(peer_.self.id, ends);
  if (!ends.empty()) peer_.fx.send(link.id, Flow::control, wire::AccessRules{ends, {}});
  if (!peer_.access.is_partial()) sync_.send_digest(link);
}

// A link also ends when a second one to the same peer replaces it.
void AccessGossip::forget_closed_links() {
  if (std::exchange(links_revision_, peer_.links.revision()) == peer_.links.revision()) return;
  std::erase_if(links_, [&](LinkId link) {
    if (peer_.links.find(link)) return false;
    sync_.on_link_down(link);
    feed_.on_link_down(link);
    scope_.on_link_down(link);
    gate_.on_link_down(link);
    guard_.on_link_down(link);
    verdicts_.on_link_down(link);
    return true;
  });
}

void AccessGossip::ban_forgers(Time now) {
  for (const Drop& drop : peer_.fx.drops())
    if (drop.reason == DropReason::forged) bans_.add(now, drop.peer);
}

void AccessGossip::finish_step(Time now) {
  if (peer_.access.is_partial() || digest_after_) forget_closed_links();
  if (peer_.access.is_partial()) scope_.finish_step(now);
  verdicts_.finish_step(now);
  if (!digest_after_ || sync_.is_fetching(*digest_after_)) return;
  digest_after_.reset();
  send_digests();
}

void AccessGossip::sweep(Time now) {
  forget_closed_links();
  if (peer_.access.is_partial()) scope_.sweep(now);
  guard_.sweep(now);
  verdicts_.sweep(now);
  if (now >= erase_tickets_at_) {
    erase_tickets_at_ = now + std::chrono::seconds{10};
    peer_.access.erase_expired_tickets(now);
  }
  if (!eraser_.sweep(now)) return;
  sync_.forget_erased();
  for (const LinkInfo& link : peer_.links.all())
    if (!link.leads_to_leaf() && speaks_access(peer_.self, link.flags)) sync_.fetch(link);
}

void AccessGossip::on(Time now, const LinkInfo& from, const wire::AccessQuery& message) {
  if (message.verb != wire::QueryVerb::follow && message.verb != wire::QueryVerb::forget)
    scope_.on(from, message);
  else if (from.is_keyless)
    verdicts_.on(now, from, message);
  else
    feed_.on(from, message);
}

void AccessGossip::on(const LinkInfo& from, const wire::AccessVerdict& message) {
  auto rights = read_rights({message.publish, message.subscribe, message.administer}, UINT64_MAX);
  if (!peer_.self.holds_ticket || from.relays > 0 || !rights) return peer_.reject_malformed(from);
  peer_.access.set_verdict(message.subject, std::move(*rights), message.version);
}

void AccessGossip::on(Time now, const LinkInfo& from, const wire::AccessRules& message) {
  if (peer_.access.denied(from.peer)) return;  // its link is closing
  if (from.is_keyless) {
    const CloseReason why =
        peer_.self.holds_ticket ? CloseReason::none : take_ticket(now, from.peer, message.statements);
    if (why != CloseReason::none) peer_.fx.close(from.id, why);
    return;
  }
  std::vector<PeerId> changed;
  const AccessTable::Merge merged = merge(now, &from, message.statements, changed);
  if (merged >= AccessTable::Merge::malformed)
    peer_.fx.refuse(merged == AccessTable::Merge::forged ? DropReason::forged : DropReason::malformed,
                    from.id, from.peer);
  on_changed(now, &from, std::move(changed));
  sync_.on_page(from, message.next);
}

}  // namespace boato
