// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/tickets.hpp"

#include "node/util/printable.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/base/network_id.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/identity.hpp"
#include "overlay/parse/hex.hpp"

#include <algorithm>
#include <vector>

namespace boato {
namespace {

constexpr std::string_view ticket_stem = "boato-ticket-1", issuer_stem = "boato-issuer-1";

// Editors and terminals add white space and byte order marks.
std::vector<std::string> line_fields(std::string_view line) {
  std::vector<std::string> fields(1);
  for (const char letter : line)
    if (letter == ':')
      fields.emplace_back();
    else if (letter > ' ' && letter <= '~')
      fields.back().push_back(letter);
  return fields;
}

std::string line_head(std::string_view stem, const TicketIssuer& issuer) {
  return std::string{stem} + ':' + to_text(issuer.authority) + ':' + to_hex(bytes(issuer.network)) + ':';
}

}  // namespace

std::string issuer_line(const TicketIssuer& issuer) {
  return line_head(issuer_stem, issuer) + to_text(issuer.id) + ':' + to_hex(view(issuer.seed));
}

Result<TicketIssuer> read_issuer(const Crypto& crypto, std::string_view line) {
  std::vector<std::string> fields = line_fields(line);
  if (fields.front() != issuer_stem)
    return Error{Errc::bad_config, "this is no issuer's key: 'boato access issuer FILE' writes one"};
  fields.resize(5);
  TicketIssuer issuer;
  const auto network = from_hex(fields[2]), seed = from_hex(fields[4]);
  if (network && seed && seed->size() == issuer.seed.size() && from_text(fields[1], issuer.authority)) {
    issuer.network = *network;
    std::ranges::copy(*seed, issuer.seed.begin());
    SignSecret secret{};
    crypto.sign_keypair(issuer.seed, issuer.id, secret);
    wipe(secret.data(), secret.size());
    if (to_text(issuer.id) == fields[3]) return issuer;
  }
  return Error{Errc::bad_config, "the issuer's key is damaged or incomplete: copy it again"};
}

Result<std::string> sign_ticket(const Crypto& crypto, std::string_view issuer_line, const PeerId& holder,
                                const Rights& rights, std::uint64_t now_us) {
  auto issuer = read_issuer(crypto, issuer_line);
  if (!issuer) return issuer.error();
  if (!rights.of(Right::administer).empty())
    return Error{Errc::bad_config, "a ticket cannot give the right to administer"};
  if (rights.of(Right::publish).empty() && rights.of(Right::subscribe).empty())
    return Error{Errc::bad_config, "a ticket needs at least one pattern to publish or to subscribe to"};
  if (rights.expires_us <= now_us) return Error{Errc::bad_config, "a ticket must expire in the future"};
  for (const std::vector<std::string>& patterns : rights.patterns)
    for (const std::string& pattern : patterns)
      if (!is_topic_pattern(pattern) || pattern.find('\n') != std::string::npos)
        return Error{Errc::bad_name, "'" + printable(pattern) + "' is not a topic name or pattern"};

  SignedRule rule{holder, {}, wire::AccessVerb::grant, now_us, rights, {}};
  rule.is_ticket = true;
  SignSecret secret{};
  crypto.sign_keypair(issuer->seed, rule.issuer, secret);
  const NetworkId network = network_id(crypto, issuer->network);
  const std::vector<std::byte> statement = sign_rule(crypto, network, secret, rule);
  wipe(secret.data(), secret.size());
  wipe(issuer->seed.data(), issuer->seed.size());
  if (statement.empty())
    return Error{Errc::too_large,
                 "the patterns of a ticket may have about 500 bytes together: use wildcards"};
  return line_head(ticket_stem, *issuer) + to_hex(Bytes{statement});
}

Result<Ticket> read_ticket(std::string_view line) {
  std::vector<std::string> fields = line_fields(line);
  if (fields.front() == issuer_stem)
    return Error{Errc::bad_config,
                 "this is an issuer's key, which must stay on the server: give the peer a ticket"};
  if (fields.front() != ticket_stem)
    return Error{Errc::bad_config, "this is no ticket: a ticket begins with " + std::string{ticket_stem}};
  fields.resize(4);
  const auto network = from_hex(fields[2]), signed_bytes = from_hex(fields[3]);
  PeerId authority;
  wire::StatementView statement;
  if (network && signed_bytes && from_text(fields[1], authority) &&
      wire::parse_statement(bytes(*signed_bytes), statement) &&
      statement.whole.size() == signed_bytes->size())
    if (auto rule = decode_rule(statement); rule && rule->is_ticket)
      return Ticket{authority, *network, std::move(*rule)};
  return Error{Errc::bad_config, "the ticket is damaged or incomplete"};
}

}  // namespace boato
