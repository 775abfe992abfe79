// SPDX-License-Identifier: Apache-2.0
// The overlay's access rules: which peers are denied, and what the others are granted.
// A peer has at most one denial or allowance, and one grant. Of two rules for the same place the later
// version wins, so tables that have received the same statements are equal.
#pragma once

#include "overlay/access/config.hpp"
#include "overlay/access/rights.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/access_messages.hpp"
#include "overlay/wire/statement.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

struct SignedRule {
  PeerId subject, issuer;
  wire::AccessVerb verb{};
  std::uint64_t version = 0;
  Rights rights;
  std::vector<std::byte> statement;
};

// It signs `rule` as its issuer. The result is empty if the patterns do not fit into a statement.
[[nodiscard]] std::vector<std::byte> sign_rule(const Crypto& crypto, const NetworkId& network,
                                               const SignSecret& secret, const SignedRule& rule);

class AccessTable {
 public:
  // The subject, and whether the rule is its grant.
  using Rules = std::map<std::pair<PeerId, bool>, SignedRule>;
  enum class Merge : std::uint8_t { changed, same, outdated, not_allowed, full, malformed, forged };

  AccessTable(const AccessConfig& config, const Self& self) : config_{config}, self_{self} {}

  Merge merge(const wire::StatementView& statement);

  [[nodiscard]] bool has_authority() const { return config_.authority.has_value(); }
  // False: every peer has every right.
  [[nodiscard]] bool restricts() const { return has_authority() || denials_ > 0; }
  [[nodiscard]] bool denied(const PeerId& peer) const;
  // Null if the peer has no grant. The grant may have expired.
  [[nodiscard]] const Rights* grant_of(const PeerId& peer) const;
  // Null if the peer is denied, or has no valid grant.
  [[nodiscard]] const Rights* valid_grant(Time now, const PeerId& peer) const;
  [[nodiscard]] bool allows(Time now, const PeerId& peer, Right right, std::string_view name) const;

  [[nodiscard]] const Rules& rules() const { return rules_; }
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  const AccessConfig& config_;
  const Self& self_;
  Rules rules_;
  std::size_t denials_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace boato
