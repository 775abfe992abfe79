// SPDX-License-Identifier: Apache-2.0
// Reads keys, and writes them with compare-and-set. The rules:
//   stale      A read sees every revision that any client had seen or written before the read began.
//   swap       At most one write succeeds for each expected revision, and a revision has one value.
#pragma once

#include "tools/sim/programs/client.hpp"

#include <map>
#include <set>

namespace boato::sim {

class KeyOracle {
 public:
  explicit KeyOracle(Stage& stage) : stage_{stage} {}

  [[nodiscard]] std::uint64_t next_value() { return ++last_value_; }
  [[nodiscard]] std::uint64_t newest(const std::string& key) { return keys_[key].newest; }
  // `least` is what newest() said when the read began. An absent key has the revision 0 and the value 0.
  void on_read(const std::string& key, std::uint64_t least, std::uint64_t revision, std::uint64_t value);
  void on_swapped(const std::string& key, std::uint64_t expected, std::uint64_t revision,
                  std::uint64_t value);

 private:
  struct Key {
    std::uint64_t newest = 0;
    std::map<std::uint64_t, std::uint64_t> values{{0, 0}};  // by revision
    std::map<std::uint64_t, std::uint64_t> successors;      // the revisions of the swaps, by the expected one
  };
  void note(const std::string& name, std::uint64_t revision, std::uint64_t value);

  Stage& stage_;
  std::map<std::string, Key> keys_;
  std::uint64_t last_value_ = 0;
};

class KeyClient final : public Client {
 public:
  KeyClient(const Context& context, KeyOracle& oracle) : Client{context}, oracle_{oracle} {}
  Async<> run() override;

 private:
  ApiCall<void> read_and_swap(const Topic& topic, const std::string& key);

  KeyOracle& oracle_;
};

}  // namespace boato::sim
