// SPDX-License-Identifier: Apache-2.0
// The replicated state of a Table, and its operations. It is a pure function of the operations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway {

struct TableEntry {
  std::string value;
  std::uint64_t version = 0;  // of the write; it rises with every write of the table
};
using TableEntries = std::map<std::string, std::shared_ptr<const TableEntry>, std::less<>>;

struct TableChange {
  std::string key;
  std::optional<std::string> value{};     // empty: erase the key
  std::optional<std::uint64_t> expect{};  // the version that the key must have; 0: it must be absent
};

// Format 1: a byte 1, a byte that is 1 if all gateways confirm it, and for each change: the key, a byte of
// flags (1: it has a value, 2: it has a condition), the value and the expected version.
[[nodiscard]] std::string encode_table_write(const std::vector<TableChange>& changes, bool confirmed);

class TableState {
 public:
  struct Applied {
    bool done = false;       // false: a condition has failed, or the operation is malformed
    bool confirmed = false;  // its writer waits for the other gateways
    TableEntries changed;    // an erased key has a null entry
  };
  Applied apply(std::string_view operation, std::uint64_t version);

  // Format 1: a byte 1, and for each entry the key, the value and the version.
  [[nodiscard]] std::string snapshot() const;
  void restore(std::string_view snapshot);
  [[nodiscard]] const TableEntries& entries() const { return entries_; }

 private:
  TableEntries entries_;
};

}  // namespace boato::gateway
