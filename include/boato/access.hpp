// SPDX-License-Identifier: Apache-2.0
// Access control: denials, grants and the network key. docs/security.md states what each of them protects.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>
#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// Each list has topic patterns. Unlike in a subscription, "#" also matches the topics under "boato/".
struct Grant {
  std::vector<std::string> publish{}, subscribe{}, administer{};
  WallTime expires{};
  bool issues_tickets =
      false;  // The peer may pass on its rights to publish and subscribe: see issue_ticket().
};

struct AccessRule {
  enum class Kind : std::uint8_t { allow, deny, grant };
  PeerId peer;
  Kind kind{};
  Grant grant{};  // of Kind::grant; it replaces the peer's earlier grant
  // Signing sets these two. A rule replaces one that was issued earlier.
  PeerId issuer{};
  WallTime issued{};
};
[[nodiscard]] std::string_view to_string(AccessRule::Kind kind);

struct AccessState {
  std::optional<PeerId> authority;  // the setting access.authority
  std::vector<AccessRule> rules;    // by peer
};
// A leaf with an authority has only the rules of the peers that it deals with.
[[nodiscard]] AccessState access_state(const Peer& peer);

// Denies a peer, or allows it again, in an overlay without an authority. It returns when the rule is in force
// and stored here; it then spreads by itself. Errors: not_allowed, timeout (it is in force, but not stored).
[[nodiscard]] Result<void> deny_peer(Peer& peer, const PeerId& other);
[[nodiscard]] Result<void> allow_peer(Peer& peer, const PeerId& other);

// Signs a rule with the authority's key. It needs no peer, so the key can stay on another host. The rule is
// issued now, or just after `rule.issued` if that is later. Errors: bad_config (the key file), bad_name,
// too_large.
[[nodiscard]] Result<std::string> sign_rule(const std::string& authority_key_file, std::string_view network,
                                            const AccessRule& rule);
// Applies the result of sign_rule(), or several of them, one behind the other. Errors: those of deny_peer(),
// conflict (a later rule exists), and too_large (the setting access.rules_max).
[[nodiscard]] Result<void> apply_rule(Peer& peer, std::string_view signed_rule);

// Signs a ticket, which admits the JavaScript peer with the id `holder` until `grant.expires`. It needs no
// peer. `issuer` is a file of `boato access issuer`, or its line. The ticket gives at most the issuer's
// rights, and none to administer. Errors: bad_config, bad_name, too_large (about 500 bytes of patterns).
[[nodiscard]] Result<std::string> issue_ticket(const std::string& issuer, const PeerId& holder,
                                               const Grant& grant);

// Reads Options::network_key_file and its ".previous" file again. Links that rest on a key which is gone are
// replaced. The result says whether a key has changed. Errors: bad_config (the keys stay as they were),
// closed.
[[nodiscard]] Result<bool> reload_network_keys(Peer& peer);

}  // namespace boato
