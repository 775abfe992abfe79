// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/partial_readers.hpp"

#include "overlay/base/text.hpp"

#include <algorithm>
#include <utility>

namespace boato {

bool PartialReaders::reads_part(const PeerId& subject, const std::vector<std::string>& names) const {
  const Rights* rights = peer_.access.grant_of(subject);
  if (!rights) return false;
  const auto is_covered = [&](const std::string& name) { return rights->covers(Right::subscribe, name); };
  const auto reaches_carrier = [&](const std::string& pattern) {
    return pattern_reaches(pattern, names.front());
  };
  // An issuer may give a part of its rights to others at any time.
  return (peer_.access.issuer_grant(subject) || !std::ranges::all_of(names, is_covered)) &&
         (std::ranges::any_of(names, is_covered) ||
          std::ranges::any_of(rights->of(Right::subscribe), reaches_carrier));
}

bool PartialReaders::exist(std::string_view carrier) {
  const AccessTable& table = peer_.access;
  if (table.is_partial()) return true;
  std::vector<std::string> names{std::string{carrier}};
  peer_.domains.each_in(carrier, [&](const TopicRecord& topic) { names.push_back(topic.name); });
  if (!answers_.contains(carrier))
    std::erase_if(answers_, [&](const auto& entry) { return !peer_.domains.has(entry.first); });
  Answer& answer = answers_[names.front()];
  const auto changed = table.changed_since(std::exchange(answer.revision, table.revision()));
  const bool has_same_names = std::exchange(answer.names, names) == names;
  if (answer.reader && reads_part(*answer.reader, names)) return true;
  const auto is_reader = [&](const PeerId& subject) {
    if (reads_part(subject, names)) answer.reader = subject;
    return answer.reader.has_value();
  };
  if (!std::exchange(answer.reader, std::nullopt) && changed && has_same_names)
    return std::ranges::any_of(*changed, is_reader);
  return std::ranges::any_of(table.rules(), [&](const auto& entry) { return is_reader(entry.first.first); });
}

}  // namespace boato
