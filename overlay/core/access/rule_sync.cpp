// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/rule_sync.hpp"

#include <utility>

namespace boato {
namespace {

constexpr std::uint64_t scope_parts = wire::access_scope_parts;

bool is_divisible_scope(std::uint64_t first, std::uint64_t last) {
  const std::uint64_t span = last - first;
  return first <= last && span >= scope_parts - 1 && (span & (span + 1)) == 0 && (first & span) == 0;
}

std::uint64_t scope_part_size(std::uint64_t first, std::uint64_t last) {
  return (last - first) / scope_parts + 1;
}

}  // namespace

void RuleSync::send_digest(const LinkInfo& to) {
  const AccessTable& table = peer_.access;
  if (speaks_access_scopes(peer_.self, to.flags))
    peer_.fx.send(to.id, Flow::control,
                  wire::AccessDigests{table.whole_digest(), table.whole_digest() + whole_erased_});
  else if (Fetch& state = fetches_[to.id]; state.is_being_served)
    state.awaits_digest = true;
  else if (speaks_access(peer_.self, to.flags))
    peer_.fx.send(to.id, Flow::control, wire::AccessDigest{table.digest() + erased_});
}

bool RuleSync::is_fetching(LinkId link) const {
  const auto at = fetches_.find(link);
  return at != fetches_.end() && (at->second.wants_all_pages || !at->second.ranges.empty());
}

void RuleSync::erase_grants(const PeerId& subject) {
  AccessTable& table = peer_.access;
  const std::uint64_t before = table.digest(), whole_before = table.whole_digest();
  table.erase_grants(subject);
  erased_ += before - table.digest();
  whole_erased_ += whole_before - table.whole_digest();
}

void RuleSync::on(const LinkInfo& from, const wire::AccessDigests& message) {
  fetches_[from.id].theirs = message;
  if (!peer_.access.is_partial()) compare(from);
}

void RuleSync::compare(const LinkInfo& with) {
  std::optional<wire::AccessDigests>& noted = fetches_[with.id].theirs;
  if (!noted || is_fetching(with.id)) return;
  const wire::AccessDigests theirs = *std::exchange(noted, std::nullopt);
  const bool is_whole = speaks_access_scopes(peer_.self, with.flags);
  const std::uint64_t own = is_whole ? peer_.access.whole_digest() : peer_.access.digest();
  if (theirs.held != own && theirs.held != own + (is_whole ? whole_erased_ : erased_) &&
      theirs.with_erased != own)
    fetch(with);
}

void RuleSync::fetch(const LinkInfo& from) {
  if (is_fetching(from.id)) return;
  Fetch& state = fetches_[from.id];
  if (speaks_access_scopes(peer_.self, from.flags)) {
    state.ranges.emplace_back();
    return ask_next(from, state);
  }
  erased_ = 0;  // What that peer still has of the erased grants is about to come back.
  state.wants_all_pages = true;
  peer_.fx.send(from.id, Flow::control, wire::AccessFetch{});
}

bool RuleSync::has_few_rules(const Range& range) const {
  auto subject = peer_.access.subject_from(first_id_at(range.first));
  for (std::size_t count = 0; count <= scope_parts; ++count, subject = peer_.access.subject_after(*subject))
    if (!subject || ring_place(*subject) > range.last) return true;
  return false;
}

void RuleSync::ask_next(const LinkInfo& from, Fetch& state) {
  const Range& range = state.ranges.back();
  const bool asks_sums =
      !range.is_wanted_whole && is_divisible_scope(range.first, range.last) && !has_few_rules(range);
  peer_.fx.send(from.id, Flow::control,
                wire::AccessScope{asks_sums ? wire::ScopeVerb::ask_sums : wire::ScopeVerb::ask_rules,
                                  first_id_at(range.first), range.last});
}

void RuleSync::on_sums(const LinkInfo& from, const wire::AccessScope& message, Fetch& state) {
  const Range range = state.ranges.back();
  state.ranges.pop_back();
  if (message.sums.size() != scope_parts || !is_divisible_scope(range.first, range.last))
    return peer_.reject_malformed(from);
  const std::uint64_t size = scope_part_size(range.first, range.last);
  std::vector<Range> parts;
  for (std::size_t part = 0; part < scope_parts; ++part) {
    const std::uint64_t first = range.first + part * size, last = first + (size - 1),
                        sum = message.sums[part];
    if (sum != 0 && sum != peer_.access.digest_between(first, last)) parts.push_back({first, last});
  }
  // After a renewal most parts differ. A small range then comes in fewer round trips as a whole.
  constexpr std::uint64_t small_range = UINT64_MAX / (scope_parts * scope_parts);
  if (parts.size() > scope_parts / 2 && range.last - range.first <= small_range)
    parts = {{range.first, range.last, true}};
  state.ranges.insert(state.ranges.end(), parts.rbegin(), parts.rend());
}

void RuleSync::send_sums(const LinkInfo& to, std::uint64_t first, std::uint64_t last) {
  if (!is_divisible_scope(first, last)) return peer_.reject_malformed(to);
  wire::AccessScope answer{wire::ScopeVerb::sums, first_id_at(first), last};
  const std::uint64_t size = scope_part_size(first, last);
  for (std::uint64_t part = 0; part < scope_parts; ++part)
    answer.sums.push_back(peer_.access.digest_between(first + part * size, first + part * size + (size - 1)));
  peer_.fx.send(to.id, Flow::control, answer);
}

std::optional<PeerId> RuleSync::fill_page(const PeerId& from, std::uint64_t last, bool with_tickets,
                                          std::vector<std::byte>& page) const {
  const AccessTable& table = peer_.access;
  for (auto subject = table.subject_from(from); subject && ring_place(*subject) <= last;
       subject = table.subject_after(*subject)) {
    if (page.size() >= rule_page_bytes) return subject;
    table.append_rules_of(*subject, page);
    if (with_tickets) table.append_ticket_of(*subject, page);
  }
  return std::nullopt;
}

void RuleSync::on(const LinkInfo& from, const wire::AccessFetch& message) {
  std::vector<std::byte> page;
  const auto next = fill_page(message.from, UINT64_MAX, false, page);
  peer_.fx.send(from.id, Flow::control, wire::AccessRules{page, next.value_or(PeerId{})});
  Fetch& state = fetches_[from.id];
  state.is_being_served = next.has_value();
  if (!next && std::exchange(state.awaits_digest, false)) send_digest(from);
}

void RuleSync::on(const LinkInfo& from, const wire::AccessScope& message) {
  using wire::ScopeVerb;
  if (message.verb == ScopeVerb::ask_sums) return send_sums(from, ring_place(message.from), message.last);
  if (message.verb == ScopeVerb::ask_rules) {
    std::vector<std::byte> page;
    const auto next = fill_page(message.from, message.last, true, page);
    if (!page.empty()) peer_.fx.send(from.id, Flow::control, wire::AccessRules{page, {}});
    return peer_.fx.send(
        from.id, Flow::control,
        wire::AccessScope{next ? ScopeVerb::more : ScopeVerb::done, next.value_or(PeerId{}), message.last});
  }
  Fetch& state = fetches_[from.id];
  if (state.ranges.empty() || message.verb > ScopeVerb::done) return;
  if (message.verb == ScopeVerb::more)
    return peer_.fx.send(from.id, Flow::control,
                         wire::AccessScope{ScopeVerb::ask_rules, message.from, state.ranges.back().last});
  if (message.verb == ScopeVerb::sums)
    on_sums(from, message, state);
  else
    state.ranges.pop_back();
  if (state.ranges.empty()) return compare(from);  // A digest may have come meanwhile.
  ask_next(from, state);
}

// An older release ends its last page as it ends a pushed rule, so a fetch can seem to end and then go on.
void RuleSync::on_page(const LinkInfo& from, const PeerId& next) {
  if (speaks_access_scopes(peer_.self, from.flags)) return;
  const bool was_fetching = std::exchange(fetches_[from.id].wants_all_pages, next != PeerId{});
  if (next != PeerId{})
    peer_.fx.send(from.id, Flow::control, wire::AccessFetch{next});
  else if (was_fetching)
    compare(from);
}

}  // namespace boato
