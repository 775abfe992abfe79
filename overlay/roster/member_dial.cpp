// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/member_dial.hpp"

#include "overlay/wire/statement.hpp"

namespace boato {

DialWish dial_member(const MemberRecord& member, bool awaited) {
  DialWish wish = dial_member(member.statement());
  wish.awaited = awaited;
  return wish;
}

DialWish dial_member(Bytes statement) {
  wire::StatementView view;
  wire::RosterEntry entry;
  if (!wire::parse_statement(statement, view) || !wire::decode_record(view.body, entry)) return {};
  DialWish wish{view.issuer, entry.addresses};
  wish.relayable = (entry.flags & wire::flag_circuits) != 0;
  if (wire::RelayedRosterEntry relayed; wish.relayable && wire::decode_record(view.body, relayed))
    wish.relays = relayed.relays;
  return wish;
}

}  // namespace boato
