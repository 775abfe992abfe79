// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/rule_scope.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration unused_rule_stays = std::chrono::minutes{10},
                   // A leaf that has just woken needs a moment to open its topics again.
    drop_rules_after = std::chrono::seconds{5}, drop_rules_every = std::chrono::minutes{1};
constexpr Duration rule_answer_within = std::chrono::seconds{3};
constexpr std::size_t dropped_subjects_max = 1024;  // at once, which bounds the frames that tell of it

}  // namespace

bool RuleScope::need(Time now, const PeerId& subject, LinkId via) {
  needed_until_[subject] = now + unused_rule_stays;
  const bool has_source = ask(source_, subject, true), has_via = via == source_ || ask(via, subject, true);
  if (source_ == LinkId{}) return peer_.access.holds(subject);
  return has_source && has_via && !is_fetching_all_;
}

void RuleScope::follow(const PeerId& subject) {
  if (needed_until_.try_emplace(subject).second) ask(source_, subject, false);
}

bool RuleScope::wants(const PeerId& subject) const {
  return !servers_.contains(source_) || needed_until_.contains(subject);
}

bool RuleScope::ask(LinkId link, const PeerId& subject, bool is_urgent) {
  const auto at = servers_.find(link);
  if (at == servers_.end()) return true;
  Server& server = at->second;
  const auto [state, is_new] = server.subjects.try_emplace(subject, false);
  if (state->second) return true;
  if (is_urgent && (is_new || (!server.waiting.empty() && server.waiting.front() != subject)))
    server.waiting.push_front(subject);
  else if (is_new)
    server.waiting.push_back(subject);
  return false;
}

void RuleScope::on_link_up(Time now, const LinkInfo& link) {
  // A verdict has no signature, so the holder of a ticket takes it only from a node that it has dialled.
  if (!link.leads_to_leaf() && speaks_access_scopes(peer_.self, link.flags) &&
      (link.relays == 0 || !peer_.self.holds_ticket))
    servers_.try_emplace(link.id);
  follow_source(now);
  static_cast<void>(need(now, link.peer, link.id));
  static_cast<void>(need(now, peer_.self.id, link.id));
}

const LinkInfo* RuleScope::choose_source() const {
  const bool needs_server = peer_.self.holds_ticket;
  if (const LinkInfo* parent = peer_.links.parent();
      parent && (!needs_server || servers_.contains(parent->id)))
    return parent;
  const LinkInfo* older = nullptr;
  for (const LinkInfo& link : peer_.links.all()) {
    if (servers_.contains(link.id)) return &link;
    if (!older && !link.leads_to_leaf() && !needs_server) older = &link;
  }
  return older;
}

void RuleScope::follow_source(Time now) {
  const LinkInfo* source = choose_source();
  const LinkId link = source ? source->id : LinkId{};
  const bool is_older = source && !servers_.contains(link);
  if (std::exchange(source_, link) != link) {
    ++revision_;
    drop_at_ = now + drop_rules_after;
    for (const auto& [subject, until] : needed_until_) ask(link, subject, false);
    if (is_older && !peer_.access.rules().empty()) sync_.send_digest(*source);
    // The leaf may have ignored what this link has brought while another one was the source.
    if (is_older && source->since < now) sync_.fetch(*source);
  }
  if (is_older) sync_.compare(*source);
  if (std::exchange(is_fetching_all_, is_older && sync_.is_fetching(link)) && !is_fetching_all_) ++revision_;
}

void RuleScope::finish_step(Time now) {
  follow_source(now);
  for (auto& [link, server] : servers_)
    if (server.asked.empty() && !server.waiting.empty()) send_query(link, server);
}

void RuleScope::send_query(LinkId link, Server& server) {
  wire::AccessQuery query{wire::QueryVerb::follow};
  for (; !server.waiting.empty() && !query.subjects.full(); server.waiting.pop_front()) {
    const PeerId& subject = server.waiting.front();
    const auto state = server.subjects.find(subject);
    if (state == server.subjects.end() || state->second || std::ranges::count(server.asked, subject) > 0)
      continue;
    server.asked.push_back(subject);
    query.subjects.push_back({subject, peer_.access.digest_of(subject)});
  }
  if (!query.subjects.empty()) peer_.fx.send(link, Flow::control, query);
}

void RuleScope::on(const LinkInfo& from, const wire::AccessQuery& message) {
  const auto at = servers_.find(from.id);
  if (at == servers_.end()) return;
  if (message.verb == wire::QueryVerb::answered) return on_answer(from, message, at->second);
  if (message.verb != wire::QueryVerb::stale) return;
  for (auto& [subject, is_answered] : at->second.subjects)
    if (std::exchange(is_answered, false)) at->second.waiting.push_back(subject);
}

void RuleScope::on_answer(const LinkInfo& from, const wire::AccessQuery& answer, Server& server) {
  if (answer.count == 0 || answer.count > server.asked.size()) return peer_.reject_malformed(from);
  ++revision_;
  const std::vector<PeerId> asked = std::exchange(server.asked, {});
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (i >= answer.count)
      server.waiting.push_front(asked[i]);
    else if (const auto state = server.subjects.find(asked[i]); state != server.subjects.end())
      state->second = true;
  }
  // The leaf has merged the sender's rules, so a remaining difference is news to the sender.
  for (const auto& subject : answer.subjects) {
    std::vector<std::byte> own;
    if (peer_.access.digest_of(subject.id) != subject.digest) peer_.access.append_rules_of(subject.id, own);
    if (!own.empty()) peer_.fx.send(from.id, Flow::control, wire::AccessRules{own, {}});
  }
}

void RuleScope::note_uses(Time now) {
  const auto keep = [&](const PeerId& subject) {
    if (const auto at = needed_until_.find(subject); at != needed_until_.end())
      at->second = now + unused_rule_stays;
  };
  keep(peer_.self.id);
  for (const auto& [holder, entry] : peer_.access.tickets().all()) keep(entry.ticket.issuer);
  for (const LinkInfo& link : peer_.links.all()) keep(link.peer);
  for (const KnownPeer& known : peer_.membership.passive()) keep(known.id);
  for (const auto& [id, node] : peer_.nodes.all()) keep(id);
  peer_.directory.each([&](const TopicRecord& record) {
    keep(record.creator);
    for (const PeerId& replica : record.replicas.voters()) keep(replica);
    for (const TopicContact& contact : record.contacts) keep(contact.peer);
  });
  for (const auto& topic : topics_.all())
    if (!topic->is_channel() && topic->role.joined())
      for (const RingMember& member : topic->members().all()) keep(member.record->id);
}

// A denial stays, because the denied peer may turn up as the only source. A subject also stays until the
// parent has answered for it, because the leaf may have the only copy of a rule.
void RuleScope::sweep(Time now) {
  const auto parent = peer_.links.parent() ? servers_.find(source_) : servers_.end();
  if (parent == servers_.end()) return;
  // Frames of other links may wait for the answer, and a dead link can stay open for minutes.
  if (!parent->second.asked.empty() && now - peer_.links.parent()->last_heard > rule_answer_within)
    peer_.membership.suspect_link(source_);
  if (now < drop_at_) return;
  note_uses(now);
  std::vector<PeerId> unused;
  for (const auto& [subject, is_answered] : parent->second.subjects)
    if (is_answered && needed_until_.at(subject) < now && !peer_.access.denied(subject) &&
        unused.size() < dropped_subjects_max)
      unused.push_back(subject);
  drop(unused);
  if (unused.size() < dropped_subjects_max && parent->second.waiting.empty())
    drop_at_ = now + drop_rules_every;
}

void RuleScope::drop(const std::vector<PeerId>& subjects) {
  for (auto& [link, server] : servers_) {
    wire::AccessQuery message{wire::QueryVerb::forget};
    for (const PeerId& subject : subjects) {
      if (server.subjects.erase(subject) > 0) message.subjects.push_back({subject});
      if (!message.subjects.full()) continue;
      peer_.fx.send(link, Flow::control, message);
      message.subjects.clear();
    }
    if (!message.subjects.empty()) peer_.fx.send(link, Flow::control, message);
  }
  for (const PeerId& subject : subjects) {
    needed_until_.erase(subject);
    peer_.access.erase(subject);
  }
}

}  // namespace boato
