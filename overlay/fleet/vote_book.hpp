// SPDX-License-Identifier: Apache-2.0
// A storage node's answers to creations of topics. Each name has one instance of Paxos, which ends when the
// directory has the created topic.
//
// Only acceptances are stored. A proposer counts an acceptance only from a node whose promise it has seen,
// and a node accepts only the ballot that its present process has promised last. A forgotten promise is
// therefore harmless.
#pragma once

#include "overlay/base/strong.hpp"

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct Ballot {
  std::uint64_t round = 0;
  PeerId proposer;
  auto operator<=>(const Ballot&) const = default;
};

class VoteBook {
 public:
  struct Acceptance {
    Ballot ballot;
    std::uint64_t life = 0;
    std::vector<std::byte> statements;
  };

  // False: a higher ballot was promised or accepted.
  [[nodiscard]] bool promise(Time now, std::string_view name, const Ballot& ballot);
  [[nodiscard]] bool accept(std::string_view name, Acceptance acceptance);
  [[nodiscard]] const Acceptance* accepted(std::string_view name) const;
  [[nodiscard]] std::uint64_t highest_round(std::string_view name) const;

  // Drops old promises, and the acceptances for which `is_settled` holds.
  void prune(Time now, const std::function<bool(std::string_view name, std::uint64_t life)>& is_settled);

  // Each item is the round, the proposer, the life, the name with its length, and the statements.
  [[nodiscard]] std::vector<std::vector<std::byte>> saved() const;
  void restore(Bytes item);
  // It rises with every acceptance.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

 private:
  struct Promise {
    Ballot ballot;
    Time at{};
  };

  std::map<std::string, Promise, std::less<>> promises_;
  std::map<std::string, Acceptance, std::less<>> acceptances_;
  std::uint64_t revision_ = 0;
};

}  // namespace boato
