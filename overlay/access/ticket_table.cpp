// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/ticket_table.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void TicketTable::put(SignedRule ticket) {
  const PeerId holder = ticket.subject;
  erase(holder);
  ++issued_[ticket.issuer];
  digest_ += rule_fingerprint(ticket);
  entries_.emplace(holder, Entry{std::move(ticket)});
}

void TicketTable::erase(const PeerId& holder) {
  const auto old = entries_.extract(holder);
  if (!old) return;
  const SignedRule& ticket = old.mapped().ticket;
  digest_ -= rule_fingerprint(ticket);
  if (--issued_[ticket.issuer] == 0) issued_.erase(ticket.issuer);
}

const SignedRule* TicketTable::find(const PeerId& holder) const {
  const auto at = entries_.find(holder);
  return at == entries_.end() ? nullptr : &at->second.ticket;
}

const Rights& TicketTable::rights_of(const PeerId& holder, const SignedRule& issuer_grant) const {
  const Entry& entry = entries_.at(holder);
  if (std::exchange(entry.issuer_version, issuer_grant.version) == issuer_grant.version) return entry.rights;
  entry.rights = {{}, std::min(entry.ticket.rights.expires_us, issuer_grant.rights.expires_us)};
  for (const Right right : {Right::publish, Right::subscribe}) {
    std::vector<std::string>& common = entry.rights.patterns.at(static_cast<std::size_t>(right));
    for (const std::string& wanted : entry.ticket.rights.of(right))
      for (const std::string& granted : issuer_grant.rights.of(right))
        if (auto both = common_pattern(wanted, granted); both && std::ranges::count(common, *both) == 0)
          common.push_back(std::move(*both));
  }
  return entry.rights;
}

}  // namespace boato
