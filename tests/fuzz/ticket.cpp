// SPDX-License-Identifier: Apache-2.0
// Any bytes as the text of a ticket or of an issuer's key, and as the statement in a handshake: nothing gives
// rights without the issuer's signature, and no ticket gives more than its issuer has.
#include "node/engine/access/tickets.hpp"
#include "overlay/access/access_table.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/link/toy_crypto.hpp"

#include <cstdint>
#include <cstdlib>

namespace boato {
namespace {

struct TicketKey {
  explicit TicketKey(std::uint8_t number) { toy_crypto().sign_keypair(Key32{number}, id, secret); }
  PeerId id;
  SignSecret secret{};
};

void merge_into(AccessTable& table, Bytes statement) {
  if (wire::StatementView view; wire::parse_statement(statement, view)) static_cast<void>(table.merge(view));
}

void judge_as_ticket(Bytes input) {
  const TicketKey authority{1}, issuer{2}, holder{3};
  const AccessConfig config{.authority = authority.id};
  Self self;
  self.crypto = &toy_crypto();
  AccessTable table{config, self};
  SignedRule grant{issuer.id, authority.id, wire::AccessVerb::grant, 1, {{{{"a/+/c"}, {"b/#"}, {"#"}}}, 100},
                   {}};
  grant.issues_tickets = true;
  merge_into(table, sign_rule(toy_crypto(), {}, authority.secret, grant));
  merge_into(table, input);
  if (table.valid_grant({}, holder.id)) std::abort();

  const auto wanted = read_rights({text(input), text(input), text(input)}, UINT64_MAX);
  if (!wanted) return;
  SignedRule ticket{holder.id, issuer.id, wire::AccessVerb::grant, 1, *wanted, {}};
  ticket.is_ticket = true;
  merge_into(table, sign_rule(toy_crypto(), {}, issuer.secret, ticket));
  const Rights* given = table.valid_grant({}, holder.id);
  if (!given) return;
  if (given->expires_us > grant.rights.expires_us || !given->of(Right::administer).empty()) std::abort();
  for (const Right right : {Right::publish, Right::subscribe})
    for (const std::string& pattern : given->of(right))
      if (!grant.rights.covers(right, pattern) || !wanted->covers(right, pattern)) std::abort();
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const boato::Bytes input = std::as_bytes(std::span{data, size});
  static_cast<void>(boato::read_ticket(boato::text(input)));
  static_cast<void>(boato::read_issuer(boato::toy_crypto(), boato::text(input)));
  boato::judge_as_ticket(input);
  return 0;
}
