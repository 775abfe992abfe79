// SPDX-License-Identifier: Apache-2.0
// The text forms of a ticket and of an issuer's key. Each is one line of fields that ':' separates:
//   boato-ticket-1 : the authority's id : the network's name in hex : the statement in hex
//   boato-issuer-1 : the authority's id : the network's name in hex : the issuer's id : its seed in hex
#pragma once

#include <boato/result.hpp>

#include "overlay/access/signed_rule.hpp"
#include "overlay/base/crypto.hpp"

#include <string>
#include <string_view>

namespace boato {

struct TicketIssuer {
  PeerId authority, id;
  std::string network;
  Key32 seed{};
};

struct Ticket {
  PeerId authority;
  std::string network;
  SignedRule rule;
};

[[nodiscard]] std::string issuer_line(const TicketIssuer& issuer);
// Errors: bad_config. No error shows the line, which is a secret.
[[nodiscard]] Result<TicketIssuer> read_issuer(const Crypto& crypto, std::string_view line);

// `rights` has no patterns to administer. Errors: bad_config, bad_name, too_large.
[[nodiscard]] Result<std::string> sign_ticket(const Crypto& crypto, std::string_view issuer_line,
                                              const PeerId& holder, const Rights& rights,
                                              std::uint64_t now_us);
// It checks only the form, because the listener judges a ticket. Errors: bad_config.
[[nodiscard]] Result<Ticket> read_ticket(std::string_view line);

}  // namespace boato
