// SPDX-License-Identifier: Apache-2.0
// Reads keys, and writes them with and without compare-and-set. Revisions name the order of the writes, so
// the first three rules make each key linearizable:
//   stale      A read sees every revision that any client had seen or written before the read began, and a
//              write gets a later one.
//   swap       At most one write succeeds for each expected revision, and a revision has one value.
//   value      A read gives a value that a client has written to that key, at one revision only.
//   refused    The value of a refused write is never read. A key has left the revision that a failed
//              compare-and-set expected.
#pragma once

#include "tools/sim/programs/client.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato::sim {

class KeyOracle {
 public:
  explicit KeyOracle(Stage& stage) : stage_{stage} {}

  // The least revision that a call which begins now may see.
  [[nodiscard]] std::uint64_t newest(const std::string& key) { return keys_[key].newest; }
  // `least` is what newest() said when the read began. An absent key has the revision 0 and the value 0.
  void on_read(const std::string& key, std::uint64_t least, std::uint64_t revision, std::uint64_t value);
  // Returns the value to write.
  [[nodiscard]] std::uint64_t begin_write(const std::string& key, std::optional<std::uint64_t> expected);
  void end_write(std::uint64_t value, const Result<std::uint64_t>& revision);

 private:
  struct Key {
    std::uint64_t newest = 0;
    std::map<std::uint64_t, std::uint64_t> values{{0, 0}};  // by revision
    std::map<std::uint64_t, std::uint64_t> successors;      // the revisions of the swaps, by the expected one
  };
  struct Write {
    std::string key;
    std::optional<std::uint64_t> expected;
    std::uint64_t least = 0, revision = 0;
    bool is_refused = false;
  };
  void note(const std::string& name, std::uint64_t revision, std::uint64_t value);
  void note_effect(Write& write, std::uint64_t revision);

  Stage& stage_;
  std::map<std::string, Key> keys_;
  std::vector<Write> writes_;  // by value, from 1 on
};

class KeyClient final : public Client {
 public:
  KeyClient(const Context& context, KeyOracle& oracle) : Client{context}, oracle_{oracle} {}
  Async<> run() override;

 private:
  ApiCall<void> read_and_write(const Topic& topic, const std::string& key);

  KeyOracle& oracle_;
};

}  // namespace boato::sim
