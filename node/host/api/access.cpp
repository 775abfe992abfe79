// SPDX-License-Identifier: Apache-2.0
#include <boato/access.hpp>

#include "node/host/api/access_view.hpp"
#include "node/host/api/identities.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/base/clock.hpp"
#include "node/util/printable.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <sstream>

namespace boato {
namespace {

static_assert(static_cast<int>(AccessRule::Kind::deny) == static_cast<int>(wire::AccessVerb::deny) &&
              static_cast<int>(AccessRule::Kind::grant) == static_cast<int>(wire::AccessVerb::grant));

std::uint64_t microseconds_of(WallTime time) {
  return static_cast<std::uint64_t>(std::max<Duration::rep>(time.time_since_epoch().count(), 0));
}

WallTime wall_time_at(std::uint64_t us) {
  return WallTime{Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(us, INT64_MAX))}};
}

// Loop thread.
Result<void> merge_rule(Host& host, Bytes statement) {
  using Merge = AccessTable::Merge;
  switch (host.core().add_rule(statement)) {
    case Merge::changed:
    case Merge::same: break;
    case Merge::outdated: return Error{Errc::conflict, "a later rule for this peer exists"};
    case Merge::full:
      return Error{Errc::too_large, "this peer has reached its limit of " +
                                        std::to_string(host.settings().core.access.rules_max) +
                                        " access rules: raise access.rules_max on all nodes"};
    case Merge::not_allowed:
      return Error{
          Errc::not_allowed,
          host.core().access().has_authority()
              ? "only the overlay's authority may change access rules: sign the rule with its key"
              : "the overlay has no authority (access.authority), so it takes no grants, and no peer "
                "may deny or allow itself"};
    case Merge::malformed:
    case Merge::forged:
      return Error{Errc::not_allowed, "the rule is damaged, or was signed for another network"};
  }
  host.engine().access().update(host.now());
  if (const std::optional<Error>& failure = host.engine().access().failure())
    return Error{Errc::timeout,
                 "the rule is in force, but a restart of this peer may undo it: " + failure->detail};
  return {};
}

Result<void> rule_on_peer(Peer& peer, const PeerId& other, wire::AccessVerb verb) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto sign_and_merge = [&] {
    const PeerCore& core = impl.host->core();
    SignedRule rule{other, core.self().id, verb, wall_now_us(), {}, {}};
    if (const auto known = core.access().rules().find({other, false}); known != core.access().rules().end())
      rule.version = std::max(rule.version, known->second.version + 1);
    return merge_rule(*impl.host,
                      sign_rule(*core.self().crypto, core.self().network, *core.self().secret, rule));
  };
  return impl.common->inbox.call(sign_and_merge).value_or(Error{Errc::closed, "the peer is closed"});
}

AccessRule public_rule(const SignedRule& rule) {
  const auto& [publish, subscribe, administer] = rule.rights.patterns;
  return {rule.subject, static_cast<AccessRule::Kind>(rule.verb),
          Grant{publish, subscribe, administer, wall_time_at(rule.rights.expires_us), rule.issues_tickets},
          rule.issuer, wall_time_at(rule.version)};
}

AccessView view_of_rules(const Peer& peer, std::optional<std::span<const PeerId>> subjects) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  AccessView view;
  impl.common->inbox.call([&] {
    const AccessConfig& config = impl.host->settings().core.access;
    const PeerCore& core = impl.host->core();
    view = {{config.authority, {}},
            core.access().is_partial(),
            config.rules_max,
            wall_time_at(core.grants_erased_before_us())};
    const AccessTable::Rules& rules = core.access().rules();
    if (!subjects)
      for (const auto& [place, rule] : rules) view.state.rules.push_back(public_rule(rule));
    for (const PeerId& subject : subjects.value_or(std::span<const PeerId>{}))
      for (auto at = rules.lower_bound({subject, false}); at != rules.end() && at->first.first == subject;
           ++at)
        view.state.rules.push_back(public_rule(at->second));
  });
  return view;
}

}  // namespace

std::string_view to_string(AccessRule::Kind kind) {
  if (kind == AccessRule::Kind::grant) return "grant";
  return kind == AccessRule::Kind::deny ? "deny" : "allow";
}

AccessView access_view(const Peer& peer) { return view_of_rules(peer, std::nullopt); }
AccessView access_view(const Peer& peer, std::span<const PeerId> subjects) {
  return view_of_rules(peer, subjects);
}
AccessState access_state(const Peer& peer) { return access_view(peer).state; }

Result<void> deny_peer(Peer& peer, const PeerId& other) {
  return rule_on_peer(peer, other, wire::AccessVerb::deny);
}
Result<void> allow_peer(Peer& peer, const PeerId& other) {
  return rule_on_peer(peer, other, wire::AccessVerb::allow);
}

Result<std::string> sign_rule(const std::string& authority_key_file, std::string_view network,
                              const AccessRule& rule) {
  const Rights rights{{rule.grant.publish, rule.grant.subscribe, rule.grant.administer},
                      microseconds_of(rule.grant.expires)};
  for (const std::vector<std::string>& patterns : rights.patterns)
    for (const std::string& pattern : patterns)
      if (!is_topic_pattern(pattern))
        return Error{Errc::bad_name, "'" + printable(pattern) + "' is not a topic name or pattern"};
  auto seed = read_key_file(authority_key_file, "the authority's key file");
  if (!seed) return seed.error();
  const Crypto& crypto = sodium_crypto();
  const Identity authority = make_identity(crypto, *seed, Key32{}, Incarnation{});
  wipe(seed->data(), seed->size());
  const std::vector<std::byte> statement =
      sign_rule(crypto, network_id(crypto, network), authority.secret,
                {rule.peer,
                 authority.id,
                 static_cast<wire::AccessVerb>(rule.kind),
                 std::max(wall_now_us(), microseconds_of(rule.issued) + 1),
                 rights,
                 {},
                 true,
                 rule.kind == AccessRule::Kind::grant && rule.grant.issues_tickets});
  if (statement.empty())
    return Error{Errc::too_large, "the patterns of a grant may have about 2,000 bytes together"};
  return std::string{text(statement)};
}

std::optional<AccessRule> read_signed_rule(std::string_view signed_rule) {
  wire::StatementView statement;
  wire::AccessRule body;
  if (!wire::parse_statement(bytes(signed_rule), statement) ||
      statement.type != wire::StatementType::access_rule || !wire::decode_record(statement.body, body))
    return std::nullopt;
  const auto patterns = [](std::string_view lines) {
    std::vector<std::string> found;
    std::istringstream in{std::string{lines}};
    for (std::string line; std::getline(in, line);) found.push_back(line);
    return found;
  };
  return AccessRule{body.subject, static_cast<AccessRule::Kind>(body.verb),
                    Grant{patterns(body.publish), patterns(body.subscribe), patterns(body.administer),
                          wall_time_at(body.expires_us)},
                    statement.issuer, wall_time_at(statement.version)};
}

Result<void> apply_rule(Peer& peer, std::string_view signed_rule) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return merge_rule(*impl.host, bytes(signed_rule)); })
      .value_or(Error{Errc::closed, "the peer is closed"});
}

Result<bool> reload_network_keys(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox
      .call([&] { return impl.host->connectivity().reload_network_keys(impl.host->now()); })
      .value_or(Error{Errc::closed, "the peer is closed"});
}

}  // namespace boato
