// SPDX-License-Identifier: Apache-2.0
// Keeps a declaration that a peer merely remembers from beating one of today's storage nodes.
//
// After all servers were replaced, a device that was switched off returns with the old declarations. They are
// older than the new ones, but none of their replicas exists any more.
#include "overlay/base/identity_mutants.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato {

// Contacts do not count, because both declarations of a topic share them.
std::optional<bool> Directory::is_of_today(Bytes statements) const {
  using Type = wire::StatementType;
  std::optional<bool> found;
  for (wire::StatementView statement;
       names_storage_node_ && found != true && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size()))
    if (statement.type == Type::topic_genesis || statement.type == Type::configuration ||
        statement.type == Type::topic_recovery || statement.type == Type::topic_history)
      found = names_storage_node_(statement.whole);
  return found;
}

Directory::Standing Directory::standing_of(Bytes statements, TopicTag topic, const LinkInfo* from) const {
  const TopicRecord* known = at(topic);
  const bool has_rival = known && !known->founders.empty();
  // A storage node takes no disk topic from a device if nobody could store it. A restore needs the name.
  const bool is_hearsay = self_.role == NodeRole::storage && from && (from->flags & wire::flag_storage) == 0;
  wire::StatementView genesis;
  if ((!has_rival && !is_hearsay) || !wire::parse_statement(statements, genesis) ||
      (known && std::ranges::equal(known->genesis, genesis.whole)) ||
      BOATO_MUTANT(mutant::remembered_declaration_wins))
    return Standing::equal;
  const auto fresh = decode_genesis(*self_.crypto, genesis);
  if (!fresh || fresh->founders.empty()) return Standing::equal;
  if (!has_rival)
    return fresh->contract.durability == Durability::disk && is_of_today(statements) == false
               ? Standing::obsolete
               : Standing::equal;
  // A leaf knows no nodes, so it follows its parent. Its catalog lists the declarations in that order.
  if (self_.is_leaf()) return !from || from->is_parent ? Standing::replaces : Standing::obsolete;

  std::vector<std::byte> own;
  append_founding(*known, own);
  const std::optional<bool> incoming = is_of_today(statements), present = is_of_today(own);
  if (incoming != present) return incoming == true ? Standing::replaces : Standing::obsolete;
  if (!fresh->is_restored() && !known->is_restored()) return Standing::equal;
  return genesis_wins(*fresh, *known) ? Standing::replaces : Standing::obsolete;
}

}  // namespace boato
