// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/leaf_verdict.hpp"

#include "overlay/roster/member_dial.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

namespace boato {

std::optional<PeerId> parent_named_by(const MemberRecord& member) {
  if ((member.flags & wire::flag_leaf) == 0) return std::nullopt;
  const wire::RelayHints relays = dial_member(member).relays;
  return relays.empty() ? std::nullopt : std::optional{relays[0].id};
}

bool is_verdict_on(const MemberRecord& member, const Accusation& accusation) {
  wire::StatementView statement;
  wire::LeafVerdict verdict;
  return parent_named_by(member) == accusation.accuser &&
         wire::parse_statement(accusation.statement, statement) &&
         wire::decode_record(statement.body, verdict) && verdict.has_waited;
}

}  // namespace boato
