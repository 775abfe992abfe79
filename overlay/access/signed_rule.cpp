// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/signed_rule.hpp"

#include "overlay/base/bytes.hpp"

namespace boato {

std::vector<std::byte> sign_rule(const Crypto& crypto, const NetworkId& network, const SignSecret& secret,
                                 const SignedRule& rule) {
  const std::string publish = rule.rights.lines_of(Right::publish);
  const std::string subscribe = rule.rights.lines_of(Right::subscribe);
  const std::string administer = rule.rights.lines_of(Right::administer);
  std::array<std::byte, wire::statement_body_bytes_max> body{};
  const wire::AccessRule fields{
      rule.subject, static_cast<std::uint8_t>(rule.verb), rule.rights.expires_us, publish, subscribe,
      administer};
  const bool is_marked = rule.verb == wire::AccessVerb::grant && rule.is_erasable && !rule.is_ticket;
  const auto size = rule.issues_tickets ? wire::encode_record(wire::IssuerGrant{fields}, body)
                    : is_marked         ? wire::encode_record(wire::MarkedGrant{fields}, body)
                                        : wire::encode_record(fields, body);
  if (!size || (rule.is_ticket && wire::statement_overhead_bytes + *size > wire::ticket_bytes_max)) return {};
  const auto type = rule.is_ticket ? wire::StatementType::ticket : wire::StatementType::access_rule;
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes statement =
      wire::sign_statement(crypto, network, rule.issuer, secret,
                           {type, Incarnation{}, rule.version, Bytes{body}.first(*size)}, room);
  return {statement.begin(), statement.end()};
}

std::optional<SignedRule> decode_rule(const wire::StatementView& statement) {
  const bool is_ticket = statement.type == wire::StatementType::ticket;
  wire::AccessRule body;
  if ((!is_ticket && statement.type != wire::StatementType::access_rule) ||
      !wire::decode_record(statement.body, body))
    return std::nullopt;
  auto rights = read_rights({body.publish, body.subscribe, body.administer}, body.expires_us);
  const wire::AccessVerb verb{body.verb};
  if (!rights ||
      (is_ticket && (verb != wire::AccessVerb::grant || statement.whole.size() > wire::ticket_bytes_max)))
    return std::nullopt;
  SignedRule rule{body.subject, statement.issuer, verb, statement.version, std::move(*rights), {}};
  rule.statement.assign(statement.whole.begin(), statement.whole.end());
  wire::MarkedGrant marked;
  rule.is_erasable = wire::decode_record(statement.body, marked) && marked.is_erasable;
  wire::IssuerGrant issuer;
  rule.issues_tickets = !is_ticket && wire::decode_record(statement.body, issuer) && issuer.issues_tickets;
  rule.is_ticket = is_ticket;
  return rule;
}

// The start of the signature is as good as a hash of the statement.
std::uint64_t rule_fingerprint(const SignedRule& rule) {
  return get_be<std::uint64_t>(Bytes{rule.statement}.last(sizeof(Signature)).data());
}

}  // namespace boato
