// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/verdict_feed.hpp"

#include "overlay/core/access/ticket_guard.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t verdicts_per_holder_max = 16'384;

}  // namespace

// Each level of an overlapping pattern is a wildcard, or lies within the holder's rights.
Rights VerdictFeed::visible_rights(Time now, const PeerId& holder, const PeerId& subject) const {
  const Rights *own = peer_.access.valid_grant(now, holder), *theirs = peer_.access.valid_grant(now, subject);
  if (!own || !theirs) return {{}, UINT64_MAX};
  Rights visible = *theirs;
  for (std::vector<std::string>& patterns : visible.patterns)
    std::erase_if(patterns, [&](const std::string& pattern) { return !rights_reach(peer_, *own, pattern); });
  return visible;
}

// Without a valid ticket the link is about to close, and the holder comes back with a new one. It would end
// its subscriptions if it heard that it has no rights.
void VerdictFeed::tell(Time now, LinkId link, Holder& holder, const PeerId& subject) {
  if (!peer_.access.valid_grant(now, holder.id)) return;
  const Rights rights = visible_rights(now, holder.id, subject);
  holder.first_expiry_us = std::min(holder.first_expiry_us, rights.expires_us);
  const std::string publish = rights.lines_of(Right::publish), subscribe = rights.lines_of(Right::subscribe),
                    administer = rights.lines_of(Right::administer);
  // Only placeholders need a version, and only that of the holder's own ticket.
  const std::uint64_t version = subject == holder.id ? peer_.access.version_of(subject).value_or(0) : 0;
  const std::size_t hash =
      std::hash<std::string>{}(publish + '\n' + subscribe + '\n' + administer + std::to_string(version));
  const auto [told, is_new] = holder.told.try_emplace(subject, hash);
  if (std::exchange(told->second, hash) != hash || is_new)
    peer_.fx.send(link, Flow::control, wire::AccessVerdict{subject, version, publish, subscribe, administer});
}

void VerdictFeed::tell_all(Time now, LinkId link, Holder& holder) {
  holder.first_expiry_us = UINT64_MAX;
  for (const auto& [subject, hash] : holder.told) tell(now, link, holder, subject);
}

void VerdictFeed::on_link_up(Time now, const LinkInfo& link) {
  tell(now, link.id, holders_.try_emplace(link.id, Holder{link.peer}).first->second, link.peer);
}

void VerdictFeed::on(Time now, const LinkInfo& from, const wire::AccessQuery& message) {
  const auto at = holders_.find(from.id);
  if (at == holders_.end()) return;
  Holder& holder = at->second;
  const bool follows = message.verb == wire::QueryVerb::follow;
  for (const auto& subject : message.subjects)
    if (follows)
      tell(now, from.id, holder, subject.id);
    else if (subject.id != holder.id)
      holder.told.erase(subject.id);
  if (holder.told.size() > verdicts_per_holder_max) return peer_.fx.close(from.id, CloseReason::full);
  if (follows && peer_.access.valid_grant(now, holder.id))
    peer_.fx.send(
        from.id, Flow::control,
        wire::AccessQuery{wire::QueryVerb::answered, static_cast<std::uint32_t>(message.subjects.size())});
}

void VerdictFeed::finish_step(Time now) {
  const AccessTable& table = peer_.access;
  if (revision_ == table.revision()) return;
  const auto changed = table.changed_since(std::exchange(revision_, table.revision()));
  const bool concerns_all = !changed || std::ranges::any_of(*changed, [&](const PeerId& id) {
    return table.tickets().has_any_of(id);
  });
  for (auto& [link, holder] : holders_) {
    if (concerns_all || std::ranges::count(*changed, holder.id) > 0) {
      tell_all(now, link, holder);
      continue;
    }
    for (const PeerId& subject : *changed)
      if (holder.told.contains(subject)) tell(now, link, holder, subject);
  }
}

void VerdictFeed::sweep(Time now) {
  for (auto& [link, holder] : holders_)
    if (holder.first_expiry_us <= peer_.self.wall_us(now)) tell_all(now, link, holder);
}

}  // namespace boato
