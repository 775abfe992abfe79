// SPDX-License-Identifier: Apache-2.0
#include "node/util/start_text.hpp"

#include "node/util/printable.hpp"
#include "node/util/units.hpp"

#include <string>

namespace boato {

Result<Start> parse_start(std::string_view text) {
  if (text.empty() || text == "now") return Start::now();
  if (text == "beginning") return Start::beginning();
  if (text == "last") return Start::last();
  if (text.starts_with("last:")) {
    if (const auto count = parse_count(text.substr(5)); count && *count > 0) return Start::events(*count);
  } else if (text.ends_with("-ago")) {
    if (const auto ago = parse_duration(text.substr(0, text.size() - 4))) return Start::ago(*ago);
  } else if (const auto number = parse_count(text); number && *number > 0) {
    return Start::number(*number);
  } else if (const auto time = parse_wall_time(text)) {
    return Start::time(*time);
  }
  return Error{
      Errc::bad_config,
      "'" + printable(text) +
          "' is not a start position: use now, beginning, last, last:10 (the last ten events), 1200 "
          "(a sequence number), 5m-ago, or a time such as 2026-12-17T08:30 (UTC unless it has an offset)"};
}

std::optional<EventId> parse_event_id(std::string_view text) {
  const std::size_t first = text.find(':'), second = text.find(':', first + 1);
  EventId id;
  if (first == std::string_view::npos || second == std::string_view::npos ||
      !from_text(text.substr(0, first), id.publisher))
    return std::nullopt;
  const auto incarnation = parse_count(text.substr(first + 1, second - first - 1));
  const auto seq = parse_count(text.substr(second + 1));
  if (!incarnation || !seq) return std::nullopt;
  id.incarnation = *incarnation;
  id.seq = *seq;
  return id;
}

}  // namespace boato
