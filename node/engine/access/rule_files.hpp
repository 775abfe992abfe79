// SPDX-License-Identifier: Apache-2.0
// Keeps the access rules in two files of the data folder. The first is the line "boato-access-1" and the
// statements, and is replaced as a whole. While that is large, new rules are appended to a journal instead:
// the line "boato-access-journal-1" and statements. A new rule thus costs the same for any number of rules.
#pragma once

#include <boato/result.hpp>

#include "overlay/access/access_table.hpp"

#include <functional>
#include <optional>
#include <string>

namespace boato {

inline constexpr std::string_view rule_journal_suffix = ".journal";

class RuleFiles {
 public:
  enum class Write : std::uint8_t { replace, append };
  using Save = std::function<Result<void>(Write how, std::string_view content)>;

  RuleFiles(const AccessTable& table, Save save) : table_{table}, save_{std::move(save)} {}

  // The statements of the two files, without the end of an append that a crash has cut short. Empty: a file
  // is damaged.
  [[nodiscard]] static std::optional<std::string> statements_of(std::string_view file,
                                                                std::string_view journal);
  // The table has been loaded from files of these sizes.
  void on_loaded(std::size_t file_bytes, std::size_t journal_bytes);

  [[nodiscard]] bool is_behind() const { return table_.revision() != revision_ || needs_replacing_; }
  // Writes what has changed. After an error, the next call writes everything.
  [[nodiscard]] Result<void> save();

 private:
  [[nodiscard]] std::string whole_file() const;

  const AccessTable& table_;
  const Save save_;
  std::uint64_t revision_ = 0, digest_ = 0;
  std::size_t file_bytes_ = 0, journal_bytes_ = 0;
  bool needs_replacing_ = false;
};

}  // namespace boato
