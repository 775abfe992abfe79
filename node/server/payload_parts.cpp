// SPDX-License-Identifier: Apache-2.0
#include "node/server/payload_parts.hpp"

#include <utility>

namespace boato {

std::optional<Result<std::string>> PayloadParts::add(std::int64_t id, Result<std::string> part, bool more) {
  if (auto begun = open_.extract(id)) {
    Result<std::string>& earlier = begun.mapped();
    if (earlier) bytes_ -= earlier->size();
    if (earlier && part) *earlier += *part;
    if (!earlier || part) part = std::move(earlier);
  }
  if (!more) return part;
  if (part && bytes_ + part->size() > bytes_max)
    part = Error{Errc::too_large, "the unfinished payloads of this client have more than 17MiB"};
  if (part) bytes_ += part->size();
  open_.emplace(id, std::move(part));
  return std::nullopt;
}

}  // namespace boato
