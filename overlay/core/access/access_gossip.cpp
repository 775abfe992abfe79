// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/access_gossip.hpp"

#include <utility>

namespace boato {
namespace {

constexpr std::size_t rule_page_bytes = std::size_t{32} << 10;
// More than this is announced by a digest, so that the receivers set the pace.
constexpr std::size_t pushed_rule_bytes_max = std::size_t{4} << 10;

}  // namespace

bool AccessGossip::speaks_access(std::uint32_t flags) const {
  return (peer_.self.flags & flags & wire::flag_access) != 0;
}

void AccessGossip::append_rules_of(const PeerId& subject, std::vector<std::byte>& out) const {
  const AccessTable::Rules& rules = peer_.access.rules();
  for (auto at = rules.lower_bound({subject, false}); at != rules.end() && at->first.first == subject; ++at)
    out.insert(out.end(), at->second.statement.begin(), at->second.statement.end());
}

AccessTable::Merge AccessGossip::add(Bytes statement) {
  wire::StatementView parsed;
  if (!wire::parse_statement(statement, parsed) || parsed.whole.size() != statement.size())
    return AccessTable::Merge::malformed;
  const AccessTable::Merge merged = peer_.access.merge(parsed);
  if (merged == AccessTable::Merge::changed) spread(statement, LinkId{});
  return merged;
}

// A denied peer gets the rule too. Its link closes behind it.
void AccessGossip::spread(Bytes statements, LinkId except) {
  for (const LinkInfo& link : peer_.links.all()) {
    if (!statements.empty() && link.id != except && speaks_access(link.flags))
      peer_.fx.send(link.id, Flow::control, wire::AccessRules{statements, {}});
    if (peer_.access.denied(link.peer)) peer_.fx.close(link.id, CloseReason::denied);
  }
}

bool AccessGossip::admit(Time now, const LinkUp& up) {
  if (!peer_.access.denied(up.peer)) return !bans_.holds(now, up.peer);
  std::vector<std::byte> denial;
  append_rules_of(up.peer, denial);
  if (speaks_access(up.flags)) peer_.fx.send(up.link, Flow::control, wire::AccessRules{denial, {}});
  return false;
}

// The rules of the two ends go first, so that neither has to wait for its grant.
void AccessGossip::on_link_up(const LinkInfo& link) {
  if (peer_.access.rules().empty() || !speaks_access(link.flags)) return;
  std::vector<std::byte> ends;
  append_rules_of(link.peer, ends);
  append_rules_of(peer_.self.id, ends);
  if (!ends.empty()) peer_.fx.send(link.id, Flow::control, wire::AccessRules{ends, {}});
  peer_.fx.send(link.id, Flow::control, wire::AccessDigest{peer_.access.digest()});
}

void AccessGossip::ban_forgers(Time now) {
  for (const Drop& drop : peer_.fx.drops())
    if (drop.reason == DropReason::forged) bans_.add(now, drop.peer);
}

void AccessGossip::on(const LinkInfo& from, const wire::AccessDigest& message) {
  if (message.digest == peer_.access.digest()) return;
  std::erase_if(fetching_, [&](LinkId link) { return !peer_.links.find(link); });
  fetching_.insert(from.id);
  peer_.fx.send(from.id, Flow::control, wire::AccessFetch{});
}

void AccessGossip::on(const LinkInfo& from, const wire::AccessFetch& message) {
  const AccessTable::Rules& rules = peer_.access.rules();
  std::vector<std::byte> page;
  auto at = rules.lower_bound({message.from, false});
  for (; at != rules.end() && page.size() < rule_page_bytes; at = rules.upper_bound({at->first.first, true}))
    append_rules_of(at->first.first, page);
  peer_.fx.send(from.id, Flow::control,
                wire::AccessRules{page, at == rules.end() ? PeerId{} : at->first.first});
}

void AccessGossip::on(Time now, const LinkInfo& from, const wire::AccessRules& message) {
  using Merged = AccessTable::Merge;
  if (peer_.access.denied(from.peer)) return;  // its link is closing
  std::vector<std::byte> news;
  Merged merged = Merged::same;
  wire::StatementView statement;
  for (Bytes rest = message.statements; !rest.empty() && merged < Merged::malformed;
       rest = rest.subspan(statement.whole.size())) {
    if (!wire::parse_statement(rest, statement)) {
      merged = Merged::malformed;
      break;
    }
    merged = peer_.access.merge(statement);
    if (merged == Merged::changed) news.insert(news.end(), statement.whole.begin(), statement.whole.end());
    if (merged == Merged::not_allowed && statement.issuer != peer_.config.access.authority)
      foreign_.on_refused(from.id, statement);
    if (merged == Merged::not_allowed) peer_.fx.drop(DropReason::not_allowed, {}, statement.issuer);
    if (merged == Merged::full) peer_.fx.drop(DropReason::rules_full, {}, statement.issuer);
  }
  if (merged >= Merged::malformed)
    peer_.fx.refuse(merged == Merged::forged ? DropReason::forged : DropReason::malformed, from.id,
                    from.peer);

  const bool few = news.size() <= pushed_rule_bytes_max;
  if (!news.empty()) spread(few ? Bytes{news} : Bytes{}, from.id);
  if (!news.empty()) peer_.directory.on_rules_changed(now);
  digest_due_ = digest_due_ || !few;
  if (message.next != PeerId{}) {
    fetching_.insert(from.id);
    return peer_.fx.send(from.id, Flow::control, wire::AccessFetch{message.next});
  }
  fetching_.erase(from.id);
  if (!std::exchange(digest_due_, false)) return;
  for (const LinkInfo& link : peer_.links.all())
    if (speaks_access(link.flags))
      peer_.fx.send(link.id, Flow::control, wire::AccessDigest{peer_.access.digest()});
}

}  // namespace boato
