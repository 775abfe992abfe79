// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/pattern_entry.hpp"

#include "overlay/base/text.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t listed_pattern_bytes_max = 512;

}  // namespace

bool is_valid_in(const MemberRecord& entry, const TopicId& topic, std::string_view name) {
  if (!is_pattern_entry(entry)) return entry.topic() == topic;
  wire::PatternRosterEntry body;
  return !name.empty() && entry.topic() == TopicId{} && wire::decode_record(entry.body(), body) &&
         std::ranges::any_of(body.patterns, [&](std::string_view pattern) {
           return is_topic_pattern(pattern) && pattern_takes(pattern, name);
         });
}

std::vector<std::byte> pattern_entry_body(const Self& self, const wire::RelayHints& relays,
                                          std::span<const std::string> patterns) {
  const wire::RosterEntry entry{
      {}, self.addresses, self.flags | wire::flag_by_pattern, interest_everything, self.attributes};
  wire::PatternRosterEntry whole{{{{entry, {}}, relays}, {}}, {}};
  std::size_t listed = 0;
  for (const std::string& pattern : patterns) {
    listed += pattern.size();
    if (whole.patterns.full() || listed > listed_pattern_bytes_max) break;
    whole.patterns.push_back(pattern);
  }
  std::vector<std::byte> body(wire::statement_body_bytes_max);
  const auto size = wire::encode_record(whole, body);
  BOATO_CHECK(size.has_value());
  body.resize(*size);
  return body;
}

std::vector<std::byte> without_pattern_entries(Bytes statements) {
  std::vector<std::byte> kept;
  for (wire::StatementView statement; wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size())) {
    wire::RosterEntry entry;
    if (statement.type != wire::StatementType::roster_entry || !wire::decode_record(statement.body, entry) ||
        (entry.flags & wire::flag_by_pattern) == 0)
      kept.insert(kept.end(), statement.whole.begin(), statement.whole.end());
  }
  return kept;
}

}  // namespace boato
