// SPDX-License-Identifier: Apache-2.0
// The trace of a run: a hash of all effects, and on request one line of text for each.
#pragma once

#include "tools/sim/engine/scheduler.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace boato::sim {

class Trace {
 public:
  using Output = std::function<void(const std::string& line)>;

  Trace(const Scheduler& scheduler, Output output) : scheduler_{scheduler}, output_{std::move(output)} {}

  [[nodiscard]] std::uint64_t hash() const { return hash_; }
  void mix(std::uint64_t a, std::uint64_t b) {
    hash_ = (hash_ ^ a) * 0x9e3779b97f4a7c15ULL;
    hash_ = (hash_ ^ (hash_ >> 32) ^ b) * 0xbf58476d1ce4e5b9ULL;
    hash_ ^= hash_ >> 29;
  }

  // Callers test this before they build an expensive line.
  [[nodiscard]] bool logs() const { return static_cast<bool>(output_); }
  void log(std::uint32_t peer, const std::string& text) const {
    if (!logs()) return;
    const auto ms = scheduler_.now().time_since_epoch().count() / 1000;
    output_(std::to_string(ms) + " ms  peer " + std::to_string(peer) + "  " + text);
  }

 private:
  const Scheduler& scheduler_;
  Output output_;
  std::uint64_t hash_ = 0xcbf29ce484222325ULL;
};

}  // namespace boato::sim
