// SPDX-License-Identifier: Apache-2.0
// Whether the replicas of a state machine have the same state. At every so many versions each of them tells a
// digest as an operation that changes nothing. All hear these in one order, so all come to one verdict:
//   what two replicas say first is right; where nobody agrees with anybody, what was said first is, some
//   rounds later. Whoever says otherwise has diverged.
// Knows digests; does not know operations, nor what is done about a replica that has diverged.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/crypto.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

class StateComparison {
 public:
  struct Verdict {
    std::uint64_t version = 0;
    std::vector<PeerId> diverged{};  // found now, each once
  };

  // `every`: 0 = never. `begun`: the version that this replica starts with.
  StateComparison(std::uint64_t every, std::uint64_t begun) : every_{every}, begun_{begun}, closed_{begun} {}

  void applied(std::string_view result);
  // Whether the state of this version is to be compared. Digests are versions, too, and alone are no reason.
  [[nodiscard]] bool due(std::uint64_t version) const {
    return applied_ && version / every_ > closed_ / every_;
  }
  // What to tell others of it. Empty: nothing, this replica has not applied all that is compared.
  [[nodiscard]] std::string close(std::uint64_t version, std::string_view state);
  // What a replica has told. Words that cannot be are passed over.
  [[nodiscard]] std::vector<Verdict> hear(const PeerId& replica, std::string_view told);
  // The version at which this replica has turned out to be another one than the rest.
  [[nodiscard]] std::optional<std::uint64_t> astray() const;

 private:
  using Told = std::pair<PeerId, std::string>;
  struct Round {
    std::string own{}, right{};  // digests; empty: not known
    std::vector<Told> told{};
  };
  static constexpr std::size_t rounds_max = 8, late_rounds = 4;  // replicas may be that far apart
  static constexpr std::size_t digest_bytes_max = 64;
  static void settle(Round& round, std::string_view right, Verdict& verdict);
  Round& round_at(std::uint64_t version);

  const std::uint64_t every_, begun_;
  std::uint64_t closed_;
  bool applied_ = false;  // something, since then
  Digest results_{};      // of all since the last comparison
  std::map<std::uint64_t, Round> rounds_;
};

}  // namespace boato
