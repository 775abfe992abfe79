// SPDX-License-Identifier: Apache-2.0
// One denial, allowance, grant or ticket, and its statement.
#pragma once

#include "overlay/access/rights.hpp"
#include "overlay/wire/access_messages.hpp"
#include "overlay/wire/statement.hpp"

#include <optional>
#include <vector>

namespace boato {

struct SignedRule {
  PeerId subject, issuer;
  wire::AccessVerb verb{};
  std::uint64_t version = 0;
  Rights rights;
  std::vector<std::byte> statement;
  bool is_erasable = true;      // of a grant; see wire::MarkedGrant
  bool issues_tickets = false;  // of a grant: its subject may pass on these rights in tickets
  bool is_ticket = false;       // a grant that an issuer has signed
};

// It signs `rule` as its issuer. The result is empty if the patterns do not fit into a statement.
[[nodiscard]] std::vector<std::byte> sign_rule(const Crypto& crypto, const NetworkId& network,
                                               const SignSecret& secret, const SignedRule& rule);
// It does not check the signature.
[[nodiscard]] std::optional<SignedRule> decode_rule(const wire::StatementView& statement);
[[nodiscard]] std::uint64_t rule_fingerprint(const SignedRule& rule);

}  // namespace boato
