// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/rule_feed.hpp"

#include "overlay/core/access/rule_sync.hpp"

#include <vector>

namespace boato {
namespace {

constexpr std::size_t followed_subjects_max = 16'384;  // for each link

// The leaf follows the issuer of a ticket from then on.
void append_for_leaf(const AccessTable& table, const PeerId& subject, std::vector<std::byte>& out) {
  if (const SignedRule* ticket = table.tickets().find(subject)) table.append_rules_of(ticket->issuer, out);
  table.append_rules_of(subject, out);
  table.append_ticket_of(subject, out);
}

}  // namespace

void RuleFeed::on(const LinkInfo& from, const wire::AccessQuery& message) {
  if (!from.leads_to_leaf() || peer_.self.is_leaf()) return peer_.reject_malformed(from);
  if (leaves_.try_emplace(from.id).second) send_denied_nodes(from.id);
  if (message.verb == wire::QueryVerb::follow) return answer(from, message);
  for (const auto& subject : message.subjects) leaves_[from.id].followed.erase(subject.id);
}

void RuleFeed::answer(const LinkInfo& from, const wire::AccessQuery& query) {
  Leaf& leaf = leaves_[from.id];
  wire::AccessQuery answer{wire::QueryVerb::answered};
  std::vector<std::byte> page;
  for (const auto& subject : query.subjects) {
    if (page.size() >= rule_page_bytes) break;
    ++answer.count;
    if (!leaf.follows_all) leaf.followed.insert(subject.id);
    const std::uint64_t digest = peer_.access.digest_of(subject.id);
    if (digest == subject.digest) continue;
    append_for_leaf(peer_.access, subject.id, page);
    answer.subjects.push_back({subject.id, digest});
  }
  if (leaf.followed.size() > followed_subjects_max) leaf = {{}, true};
  if (!page.empty()) peer_.fx.send(from.id, Flow::control, wire::AccessRules{page, {}});
  peer_.fx.send(from.id, Flow::control, answer);
}

// Any node may become the leaf's next parent, and a stolen one would not mention its own denial.
void RuleFeed::send_denied_nodes(LinkId link) {
  std::vector<std::byte> page;
  for (const auto& [id, node] : peer_.nodes.all())
    if (page.size() < rule_page_bytes && peer_.access.denied(id)) {
      const std::vector<std::byte>& denial = peer_.access.rules().at({id, false}).statement;
      page.insert(page.end(), denial.begin(), denial.end());
    }
  if (!page.empty()) peer_.fx.send(link, Flow::control, wire::AccessRules{page, {}});
}

void RuleFeed::send_changes(LinkId link, std::span<const PeerId> subjects) {
  const Leaf& leaf = leaves_.at(link);
  std::vector<std::byte> news;
  for (const PeerId& subject : subjects) {
    if (!leaf.follows_all && !leaf.followed.contains(subject) &&
        !(peer_.access.denied(subject) && peer_.nodes.find(subject)))
      continue;
    if (news.size() > pushed_rule_bytes_max) {
      send_denied_nodes(link);
      return peer_.fx.send(link, Flow::control, wire::AccessQuery{wire::QueryVerb::stale});
    }
    append_for_leaf(peer_.access, subject, news);
  }
  if (!news.empty()) peer_.fx.send(link, Flow::control, wire::AccessRules{news, {}});
}

}  // namespace boato
