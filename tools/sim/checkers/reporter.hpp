// SPDX-License-Identifier: Apache-2.0
// Adds violations to the verdicts of a run, with the current time.
#pragma once

#include "tools/sim/engine/scheduler.hpp"
#include "tools/sim/oracles/verdicts.hpp"

#include <cstdint>
#include <string>
#include <utility>

namespace boato::sim {

class Reporter {
 public:
  Reporter(const Scheduler& scheduler, Verdicts& verdicts) : scheduler_{scheduler}, verdicts_{verdicts} {}

  void violation(const char* rule, std::string text) const {
    verdicts_.add(scheduler_.now(), rule, std::move(text));
  }
  // The text is a sentence whose subject is the peer.
  void violation(const char* rule, std::uint32_t peer, const std::string& text) const {
    violation(rule, "peer " + std::to_string(peer) + " " + text);
  }

 private:
  const Scheduler& scheduler_;
  Verdicts& verdicts_;
};

[[nodiscard]] inline std::string range_text(Seq first, Seq last) {
  return std::to_string(first.raw()) + ".." + std::to_string(last.raw());
}

}  // namespace boato::sim
