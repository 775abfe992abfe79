// SPDX-License-Identifier: Apache-2.0
#include "node/engine/access/rule_files.hpp"

#include "overlay/base/bytes.hpp"

#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr std::string_view access_file_header = "boato-access-1\n",
                           access_journal_header = "boato-access-journal-1\n";
constexpr std::size_t journaled_rule_bytes_min = std::size_t{64} << 10;

// A crash leaves a part of the last statement, or zeros in place of the last blocks.
std::optional<std::string_view> journal_statements(std::string_view journal) {
  const std::string_view written = journal.substr(0, journal.find_last_not_of('\0') + 1);
  if (access_journal_header.starts_with(written)) return std::string_view{};
  if (!journal.starts_with(access_journal_header)) return std::nullopt;
  // A signature can end in a few zeros.
  constexpr std::size_t zeros_max = 8;
  const bool ends_in_zeros = journal.size() - written.size() > zeros_max;
  const std::string_view all = (ends_in_zeros ? written : journal).substr(access_journal_header.size());
  Bytes rest = bytes(all);
  for (wire::StatementView statement; wire::parse_statement(rest, statement);)
    rest = rest.subspan(statement.whole.size());
  if (rest.size() >= wire::statement_bytes_max) return std::nullopt;
  return all.substr(0, all.size() - rest.size());
}

// Tickets are never stored.
std::uint64_t stored_digest(const AccessTable& table) {
  return table.whole_digest() - table.tickets().digest();
}

}  // namespace

std::optional<std::string> RuleFiles::statements_of(std::string_view file, std::string_view journal) {
  const auto later = journal_statements(journal);
  if (!file.starts_with(access_file_header) || !later) return std::nullopt;
  return std::string{file.substr(access_file_header.size())}.append(*later);
}

// Nothing may be appended behind a statement that was cut short.
void RuleFiles::on_loaded(std::size_t file_bytes, std::size_t journal_bytes) {
  revision_ = table_.revision();
  digest_ = stored_digest(table_);
  file_bytes_ = file_bytes;
  needs_replacing_ = journal_bytes > 0;
}

std::string RuleFiles::whole_file() const {
  std::string content{access_file_header};
  content.reserve(content.size() + table_.bytes());
  for (const auto& [place, rule] : table_.rules()) content += text(rule.statement);
  for (const auto& [subject, grant] : table_.superseded()) content += text(grant.statement);
  return content;
}

// The journal cannot erase. The file is replaced when a fifth of what is stored has been replaced or erased.
Result<void> RuleFiles::save() {
  const auto changed = table_.changed_since(std::exchange(revision_, table_.revision()));
  if (std::exchange(digest_, stored_digest(table_)) == stored_digest(table_) && !needs_replacing_) return {};
  std::vector<std::byte> news;
  for (const PeerId& subject : changed.value_or(std::span<const PeerId>{}))
    table_.append_rules_of(subject, news);
  const bool appends = changed && !needs_replacing_ && file_bytes_ >= journaled_rule_bytes_min &&
                       4 * (file_bytes_ + journal_bytes_ + news.size()) < 5 * table_.bytes();
  if (appends && news.empty()) return {};
  const std::string content =
      appends ? std::string{journal_bytes_ == 0 ? access_journal_header : ""}.append(text(news))
              : whole_file();
  journal_bytes_ = appends ? journal_bytes_ + content.size() : 0;
  if (!appends) file_bytes_ = content.size();
  auto written = save_(appends ? Write::append : Write::replace, content);
  needs_replacing_ = !written;
  return written;
}

}  // namespace boato
