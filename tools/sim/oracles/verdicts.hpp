// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

struct Violation {
  Time at{};
  std::string rule, what;
};

// What is broken, in order; the first are kept, all are counted.
class Verdicts {
 public:
  void add(Time at, std::string rule, std::string what) {
    ++count_;
    if (kept_.size() < kept_max) kept_.push_back({at, std::move(rule), std::move(what)});
  }
  // Counts a use of an exception of docs/guarantees.md. It returns true, so that a condition can end with it.
  bool excuse(const char* name) {
    ++excuses_[std::string{"excuse:"} + name];
    return true;
  }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& excuses() const { return excuses_; }
  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] bool good() const { return count_ == 0; }
  [[nodiscard]] const std::vector<Violation>& kept() const { return kept_; }

 private:
  static constexpr std::size_t kept_max = 20;
  std::vector<Violation> kept_;
  std::uint64_t count_ = 0;
  std::map<std::string, std::uint64_t> excuses_;
};

}  // namespace boato::sim
