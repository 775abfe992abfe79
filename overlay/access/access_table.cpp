// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/access_table.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <tuple>

namespace boato {
namespace {

// Versions are times. This bound leaves room for a later one.
constexpr std::uint64_t rule_version_max = std::uint64_t{1} << 62;

bool read_patterns(std::string_view lines, std::vector<std::string>& patterns) {
  while (!lines.empty()) {
    const std::size_t end = lines.find('\n');
    if (end == std::string_view::npos || !is_topic_pattern(lines.substr(0, end))) return false;
    patterns.emplace_back(lines.substr(0, end));
    lines.remove_prefix(end + 1);
  }
  return true;
}

std::string pattern_lines(const std::vector<std::string>& patterns) {
  std::string lines;
  for (const std::string& pattern : patterns) lines.append(pattern).push_back('\n');
  return lines;
}

std::optional<SignedRule> decode_rule(const wire::StatementView& statement) {
  wire::AccessRule body;
  if (statement.type != wire::StatementType::access_rule || !wire::decode_record(statement.body, body))
    return std::nullopt;
  SignedRule rule{body.subject, statement.issuer, wire::AccessVerb{body.verb}, statement.version, {}, {}};
  auto& [publish, subscribe, administer] = rule.rights.patterns;
  if (!read_patterns(body.publish, publish) || !read_patterns(body.subscribe, subscribe) ||
      !read_patterns(body.administer, administer))
    return std::nullopt;
  rule.rights.expires_us = body.expires_us;
  rule.statement.assign(statement.whole.begin(), statement.whole.end());
  return rule;
}

// The start of the signature is as good as a hash of the statement.
std::uint64_t rule_fingerprint(const SignedRule& rule) {
  return get_be<std::uint64_t>(Bytes{rule.statement}.last(sizeof(Signature)).data());
}

}  // namespace

std::vector<std::byte> sign_rule(const Crypto& crypto, const NetworkId& network, const SignSecret& secret,
                                 const SignedRule& rule) {
  const std::string publish = pattern_lines(rule.rights.of(Right::publish));
  const std::string subscribe = pattern_lines(rule.rights.of(Right::subscribe));
  const std::string administer = pattern_lines(rule.rights.of(Right::administer));
  std::array<std::byte, wire::statement_body_bytes_max> body{};
  const auto size =
      wire::encode_record(wire::AccessRule{rule.subject, static_cast<std::uint8_t>(rule.verb),
                                           rule.rights.expires_us, publish, subscribe, administer},
                          body);
  if (!size) return {};
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes statement = wire::sign_statement(
      crypto, network, rule.issuer, secret,
      {wire::StatementType::access_rule, Incarnation{}, rule.version, Bytes{body}.first(*size)}, room);
  return {statement.begin(), statement.end()};
}

AccessTable::Merge AccessTable::merge(const wire::StatementView& statement) {
  std::optional<SignedRule> rule = decode_rule(statement);
  if (!rule) return Merge::malformed;
  const bool grant = rule->verb == wire::AccessVerb::grant;
  // Without an authority a peer may not rule on itself, or a denied one would let itself in again.
  const bool entitled =
      has_authority() ? rule->issuer == config_.authority : !grant && rule->issuer != rule->subject;
  if (!entitled || rule->verb > wire::AccessVerb::grant || rule->version >= rule_version_max)
    return Merge::not_allowed;

  const auto known = rules_.find({rule->subject, grant});
  if (known != rules_.end()) {
    const SignedRule& old = known->second;
    if (old.statement == rule->statement) return Merge::same;
    if (std::tie(rule->version, rule->statement) < std::tie(old.version, old.statement))
      return Merge::outdated;
  } else if (rules_.size() >= config_.rules_max) {
    return Merge::full;
  }
  if (!wire::statement_holds(*self_.crypto, self_.network, statement)) return Merge::forged;

  if (known != rules_.end()) {
    digest_ -= rule_fingerprint(known->second);
    denials_ -= known->second.verb == wire::AccessVerb::deny ? 1 : 0;
  }
  digest_ += rule_fingerprint(*rule);
  denials_ += rule->verb == wire::AccessVerb::deny ? 1 : 0;
  const std::pair place{rule->subject, grant};
  rules_.insert_or_assign(place, std::move(*rule));
  return Merge::changed;
}

bool AccessTable::denied(const PeerId& peer) const {
  const auto at = rules_.find({peer, false});
  return at != rules_.end() && at->second.verb == wire::AccessVerb::deny;
}

const Rights* AccessTable::grant_of(const PeerId& peer) const {
  const auto at = rules_.find({peer, true});
  return at == rules_.end() ? nullptr : &at->second.rights;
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
