// SPDX-License-Identifier: Apache-2.0
// The tickets that a peer has seen, one for each holder. They live only in memory, until they expire.
#pragma once

#include "overlay/access/signed_rule.hpp"

#include <map>
#include <optional>

namespace boato {

class TicketTable {
 public:
  struct Entry {
    SignedRule ticket;
    mutable Rights rights{};  // a cache of rights_of()
    mutable std::optional<std::uint64_t> issuer_version{};
  };
  using Entries = std::map<PeerId, Entry>;

  // It replaces the holder's earlier ticket.
  void put(SignedRule ticket);
  void erase(const PeerId& holder);

  [[nodiscard]] const Entries& all() const { return entries_; }
  [[nodiscard]] const SignedRule* find(const PeerId& holder) const;
  // What both the ticket and the grant of its issuer permit. The holder must have a ticket.
  [[nodiscard]] const Rights& rights_of(const PeerId& holder, const SignedRule& issuer_grant) const;
  [[nodiscard]] bool has_any_of(const PeerId& issuer) const { return issued_.contains(issuer); }
  // The sum of the tickets' fingerprints.
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

 private:
  Entries entries_;
  std::map<PeerId, std::size_t> issued_;
  std::uint64_t digest_ = 0;
};

}  // namespace boato
