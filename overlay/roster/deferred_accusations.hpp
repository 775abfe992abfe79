// SPDX-License-Identifier: Apache-2.0
// Accusations against members to which this peer has a link. A live link outweighs them for a limited time.
// They count when the link ends, or when the accused has received them over the link and stays silent.
#pragma once

#include "overlay/roster/roster_context.hpp"

#include <cstddef>
#include <vector>

namespace boato {

class DeferredAccusations {
 public:
  explicit DeferredAccusations(const RosterContext& ctx) : ctx_{ctx} {}

  // Returns false if the accusation is already deferred.
  [[nodiscard]] bool add(Time now, const AccusationRef& accusation);
  [[nodiscard]] std::size_t count_against(const PeerId& accused, EntryVersion version) const;
  // Removes and returns all accusations against `accused`.
  [[nodiscard]] std::vector<AccusationRef> release(const PeerId& accused);
  void discard(const PeerId& accused);
  void clear() { deferred_.clear(); }

  // Returns the linked members that have not refuted in time. Their accusations stay until release().
  [[nodiscard]] std::vector<PeerId> expire(Time now);
  void postpone(Time earliest);
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  struct Deferred {
    AccusationRef accusation;
    Time until{};
  };

  // The accused has a newer entry, or it is no longer a member.
  [[nodiscard]] bool obsolete(const Accusation& accusation) const;

  const RosterContext& ctx_;
  std::vector<Deferred> deferred_;  // The oldest comes first.
};

}  // namespace boato
