// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/access_table.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <tuple>

namespace boato {
namespace {

// Versions are times. This bound leaves room for a later one.
constexpr std::uint64_t rule_version_max = std::uint64_t{1} << 62;
constexpr int rule_bucket_shift = 52;  // 4,096 buckets
constexpr std::size_t rule_changes_kept = 2048;

// The time until which the grant, or one that it has replaced unseen, may last.
std::uint64_t latest_end(const SignedRule& grant) {
  return grant.is_erasable ? grant.rights.expires_us : UINT64_MAX;
}

bool lasts_longer(const SignedRule& grant, const SignedRule& other) {
  if (latest_end(grant) != latest_end(other)) return latest_end(grant) > latest_end(other);
  return std::tie(grant.version, grant.statement) > std::tie(other.version, other.statement);
}

std::uint16_t rule_bucket(std::uint64_t place) {
  return static_cast<std::uint16_t>(place >> rule_bucket_shift);
}

}  // namespace

PeerId first_id_at(std::uint64_t place) {
  PeerId id;
  put_be(std::as_writable_bytes(std::span{id.raw}).data(), place);
  return id;
}

AccessTable::Merge AccessTable::merge(const wire::StatementView& statement) {
  std::optional<SignedRule> rule = decode_rule(statement);
  if (!rule) return Merge::malformed;
  if (rule->is_ticket) return merge_ticket(statement, std::move(*rule));
  const bool grant = rule->verb == wire::AccessVerb::grant;
  // Without an authority a peer may not rule on itself, or a denied one would let itself in again.
  const bool entitled =
      has_authority() ? rule->issuer == config_.authority : !grant && rule->issuer != rule->subject;
  if (!entitled || rule->verb > wire::AccessVerb::grant || rule->version >= rule_version_max)
    return Merge::not_allowed;

  const std::pair place{rule->subject, grant};
  const auto known = rules_.find(place);
  bool is_outdated = false;
  if (known != rules_.end()) {
    const SignedRule& old = known->second;
    if (old.statement == rule->statement) return Merge::same;
    is_outdated = std::tie(rule->version, rule->statement) < std::tie(old.version, old.statement);
    if (is_outdated && !(grant && outlasts_known(*rule))) return Merge::outdated;
  } else if (!has_room_for(*rule)) {
    return Merge::full;
  }
  if (!wire::statement_holds(*self_.crypto, self_.network, statement)) return Merge::forged;

  note_change(place.first);
  if (is_outdated) {
    keep_superseded(std::move(*rule));
    return Merge::outdated;
  }
  if (known != rules_.end()) {
    if (grant && outlasts_known(*rule))
      drop_superseded(place.first);
    else if (grant && !superseded_.contains(place.first))
      keep_superseded(known->second);
    drop(known);
  }
  newest_version_ = std::max(newest_version_, rule->version);
  count(*rule);
  digest_ += rule_fingerprint(*rule);
  denials_ += rule->verb == wire::AccessVerb::deny ? 1 : 0;
  grants_ += grant ? 1 : 0;
  rules_.emplace(place, std::move(*rule));
  return Merge::changed;
}

// The grant of the issuer may arrive after the ticket, so a ticket is judged when it is used. One of an
// unknown issuer never displaces one that is valid.
AccessTable::Merge AccessTable::merge_ticket(const wire::StatementView& statement, SignedRule ticket) {
  if (!has_authority() || rules_.contains({ticket.subject, true})) return Merge::not_allowed;
  const auto rank = [&](const SignedRule& one) {
    return std::tuple{issuer_grant(one.issuer) != nullptr, one.version, rule_fingerprint(one)};
  };
  if (const SignedRule* known = tickets_.find(ticket.subject)) {
    if (known->statement == ticket.statement) return Merge::same;
    if (rank(ticket) < rank(*known)) return Merge::outdated;
  } else if (tickets_.all().size() >= config_.tickets_max) {
    return Merge::full;
  }
  if (!wire::statement_holds(*self_.crypto, self_.network, statement)) return Merge::forged;
  erase_ticket(ticket.subject);
  note_change(ticket.subject);
  count(ticket);
  tickets_.put(std::move(ticket));
  return Merge::changed;
}

void AccessTable::erase_ticket(const PeerId& holder) {
  const SignedRule* ticket = tickets_.find(holder);
  if (!ticket) return;
  note_change(holder);
  discount(*ticket);
  tickets_.erase(holder);
}

void AccessTable::erase_expired_tickets(Time now) {
  std::vector<PeerId> expired;
  for (const auto& [holder, entry] : tickets_.all())
    if (entry.ticket.rights.expires_us <= self_.wall_us(now)) expired.push_back(holder);
  for (const PeerId& holder : expired) erase_ticket(holder);
}

void AccessTable::set_verdict(const PeerId& subject, Rights rights, std::uint64_t version) {
  note_change(subject);
  verdicts_[subject] = {std::move(rights), version};
}

// A full table must not keep the authority from shutting a peer out, or a peer from knowing its own rights.
// Those rules do not count either, so a stored table loads in any order.
bool AccessTable::has_room_for(const SignedRule& rule) const {
  if (!has_authority()) return rules_.size() < config_.rules_max;
  if (rule.subject == self_.id || rule.verb != wire::AccessVerb::grant) return true;
  return grants_ - (grant_of(self_.id) ? 1 : 0) < config_.rules_max;
}

bool AccessTable::outlasts_known(const SignedRule& grant) const {
  const auto longest = superseded_.find(grant.subject);
  return lasts_longer(grant,
                      longest != superseded_.end() ? longest->second : rules_.at({grant.subject, true}));
}

void AccessTable::keep_superseded(SignedRule grant) {
  const PeerId subject = grant.subject;
  drop_superseded(subject);
  count(grant);
  superseded_.emplace(subject, std::move(grant));
}

void AccessTable::drop_superseded(const PeerId& subject) {
  if (const auto old = superseded_.extract(subject)) discount(old.mapped());
}

void AccessTable::drop(Rules::iterator rule) {
  discount(rule->second);
  digest_ -= rule_fingerprint(rule->second);
  denials_ -= rule->second.verb == wire::AccessVerb::deny ? 1 : 0;
  grants_ -= rule->first.second ? 1 : 0;
  rules_.erase(rule);
}

void AccessTable::count(const SignedRule& rule) {
  whole_digest_ += rule_fingerprint(rule);
  bucket_digests_[rule_bucket(ring_place(rule.subject))] += rule_fingerprint(rule);
  bytes_ += rule.is_ticket ? 0 : rule.statement.size();
}

void AccessTable::discount(const SignedRule& rule) {
  whole_digest_ -= rule_fingerprint(rule);
  const std::uint16_t bucket = rule_bucket(ring_place(rule.subject));
  bucket_digests_[bucket] -= rule_fingerprint(rule);
  if (bucket_digests_[bucket] == 0) bucket_digests_.erase(bucket);
  bytes_ -= rule.is_ticket ? 0 : rule.statement.size();
}

void AccessTable::note_change(const PeerId& subject) {
  if (changes_.size() == 2 * rule_changes_kept) {
    changes_.erase(changes_.begin(), changes_.begin() + rule_changes_kept);
    forgotten_changes_ += rule_changes_kept;
  }
  changes_.push_back(subject);
}

void AccessTable::erase_grants(const PeerId& subject) {
  const auto grant = rules_.find({subject, true});
  if (grant == rules_.end()) return;
  note_change(subject);
  drop_superseded(subject);
  drop(grant);
}

void AccessTable::erase(const PeerId& subject) {
  erase_grants(subject);
  erase_ticket(subject);
  if (verdicts_.erase(subject) > 0) note_change(subject);
  const auto ruling = rules_.find({subject, false});
  if (ruling == rules_.end()) return;
  note_change(subject);
  drop(ruling);
}

bool AccessTable::holds(const PeerId& subject) const {
  return subject_from(subject) == subject || verdicts_.contains(subject);
}

std::optional<PeerId> AccessTable::subject_from(const PeerId& first) const {
  const auto rule = rules_.lower_bound({first, false});
  const auto ticket = tickets_.all().lower_bound(first);
  if (ticket != tickets_.all().end() && (rule == rules_.end() || ticket->first < rule->first.first))
    return ticket->first;
  return rule == rules_.end() ? std::nullopt : std::optional{rule->first.first};
}

std::optional<PeerId> AccessTable::subject_after(const PeerId& last) const {
  PeerId next = last;
  for (auto digit = next.raw.rbegin(); digit != next.raw.rend(); ++digit)
    if (++*digit != 0) return subject_from(next);
  return std::nullopt;
}

void AccessTable::append_ticket_of(const PeerId& holder, std::vector<std::byte>& out) const {
  if (const SignedRule* ticket = tickets_.find(holder))
    out.insert(out.end(), ticket->statement.begin(), ticket->statement.end());
}

void AccessTable::append_rules_of(const PeerId& subject, std::vector<std::byte>& out) const {
  for (auto at = rules_.lower_bound({subject, false}); at != rules_.end() && at->first.first == subject; ++at)
    out.insert(out.end(), at->second.statement.begin(), at->second.statement.end());
  if (const auto at = superseded_.find(subject); at != superseded_.end())
    out.insert(out.end(), at->second.statement.begin(), at->second.statement.end());
}

bool AccessTable::has_lapsed(const PeerId& subject, std::uint64_t before_us) const {
  if (const auto at = superseded_.find(subject); at != superseded_.end())
    return latest_end(at->second) < before_us;
  const auto at = rules_.find({subject, true});
  return at != rules_.end() && latest_end(at->second) < before_us;
}

std::uint64_t AccessTable::digest_of(const PeerId& subject) const {
  const auto longest = superseded_.find(subject);
  std::uint64_t sum = longest == superseded_.end() ? 0 : rule_fingerprint(longest->second);
  if (const SignedRule* ticket = tickets_.find(subject)) sum += rule_fingerprint(*ticket);
  for (auto at = rules_.lower_bound({subject, false}); at != rules_.end() && at->first.first == subject; ++at)
    sum += rule_fingerprint(at->second);
  return sum;
}

std::uint64_t AccessTable::digest_between(std::uint64_t first, std::uint64_t last) const {
  constexpr std::uint64_t within_bucket = (std::uint64_t{1} << rule_bucket_shift) - 1;
  std::uint64_t sum = 0;
  if ((first & within_bucket) == 0 && (last & within_bucket) == within_bucket) {
    for (auto at = bucket_digests_.lower_bound(rule_bucket(first));
         at != bucket_digests_.end() && at->first <= rule_bucket(last); ++at)
      sum += at->second;
    return sum;
  }
  for (auto subject = subject_from(first_id_at(first)); subject && ring_place(*subject) <= last;
       subject = subject_after(*subject))
    sum += digest_of(*subject);
  return sum;
}

std::optional<std::span<const PeerId>> AccessTable::changed_since(std::uint64_t revision) const {
  if (revision < forgotten_changes_) return std::nullopt;
  return std::span{changes_}.subspan(static_cast<std::size_t>(revision - forgotten_changes_));
}

bool AccessTable::denied(const PeerId& peer) const {
  const auto at = rules_.find({peer, false});
  return at != rules_.end() && at->second.verb == wire::AccessVerb::deny;
}

const Rights* AccessTable::grant_of(const PeerId& peer) const {
  if (const auto at = rules_.find({peer, true}); at != rules_.end()) return &at->second.rights;
  if (const auto at = verdicts_.find(peer); at != verdicts_.end()) return &at->second.rights;
  const SignedRule* ticket = tickets_.find(peer);
  const SignedRule* issuer = ticket ? issuer_grant(ticket->issuer) : nullptr;
  return issuer ? &tickets_.rights_of(peer, *issuer) : nullptr;
}

std::optional<std::uint64_t> AccessTable::version_of(const PeerId& peer) const {
  if (const auto at = rules_.find({peer, true}); at != rules_.end()) return at->second.version;
  if (const auto at = verdicts_.find(peer); at != verdicts_.end()) return at->second.version;
  const SignedRule* ticket = tickets_.find(peer);
  return ticket ? std::optional{ticket->version} : std::nullopt;
}

const SignedRule* AccessTable::issuer_grant(const PeerId& issuer) const {
  const auto at = rules_.find({issuer, true});
  return at != rules_.end() && at->second.issues_tickets && !denied(issuer) ? &at->second : nullptr;
}

CloseReason AccessTable::judge_ticket(Time now, const SignedRule& ticket) const {
  if (denied(ticket.subject)) return CloseReason::denied;
  const SignedRule* issuer = issuer_grant(ticket.issuer);
  if (!issuer || issuer->rights.expires_us <= self_.wall_us(now)) return CloseReason::ticket_issuer;
  return ticket.rights.expires_us <= self_.wall_us(now) ? CloseReason::ticket_expired : CloseReason::none;
}

// A ticket that has expired may have been erased already.
CloseReason AccessTable::judge_holder(Time now, const PeerId& holder) const {
  const SignedRule* ticket = tickets_.find(holder);
  return ticket ? judge_ticket(now, *ticket) : CloseReason::ticket_expired;
}

const Rights* AccessTable::valid_grant(Time now, const PeerId& peer) const {
  const Rights* rights = grant_of(peer);
  return rights && self_.wall_us(now) < rights->expires_us && !denied(peer) ? rights : nullptr;
}

bool AccessTable::allows(Time now, const PeerId& peer, Right right, std::string_view name) const {
  if (!has_authority()) return !denied(peer);
  const Rights* rights = valid_grant(now, peer);
  return rights && rights->covers(right, name);
}

}  // namespace boato
