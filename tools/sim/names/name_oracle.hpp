// SPDX-License-Identifier: Apache-2.0
// Judges the logs that acknowledge events under one name. It checks these rules:
//   one-log    Two logs of the same life never both acknowledge an event.
//   successor  A log acknowledges no event that was published after a later life had acknowledged one.
//   removal    A later life acknowledges only if some peer has asked to remove the name.
#pragma once

#include "overlay/base/strong.hpp"
#include "tools/sim/oracles/verdicts.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace boato::sim {

// One creation of a name.
struct NamedLog {
  std::string name;
  std::uint64_t life = 0;
  Digest genesis{};
};

class NameOracle {
 public:
  explicit NameOracle(Verdicts& verdicts) : verdicts_{verdicts} {}

  // All times are the world's.
  void on_removal_requested(const std::string& name) { removed_names_.insert(name); }
  void on_acknowledged(Time now, const NamedLog& log, Time published);
  // When the newest event that any log of the name has acknowledged was published.
  [[nodiscard]] Time last_published(const std::string& name) const;

  void count(const std::string& what) { ++counts_[what]; }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  struct Receipts {
    std::uint64_t life = 0;
    Time first_at{}, last_published{};
  };

  Verdicts& verdicts_;
  std::map<std::string, std::map<Digest, Receipts>> logs_;
  std::set<std::string> removed_names_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace boato::sim
