// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/payload_parts.hpp"

#include <utility>

namespace boato {

std::optional<Result<std::string>> PayloadParts::add(std::int64_t id, const Json& request,
                                                     Result<std::string> part) {
  const bool more = request.contains("more") && request["more"] != false && !request["more"].is_null();
  if (!more && !open_.contains(id)) return part;
  auto begun = open_.extract(id);
  Unfinished event = begun ? std::move(begun.mapped()) : Unfinished{std::string{}};
  if (event.payload) bytes_ -= event.payload->size();
  if (event.payload && part) *event.payload += *part;
  if (event.payload && !part) event.payload = part.error();
  const auto hash_of = [](const Json& value) { return std::hash<std::string>{}(to_line(value)); };
  for (const auto& [name, hash] : event.fields)
    if (event.payload && (request.contains(name) ? hash_of(request[name]) != hash : !more))
      event.payload = Error{Errc::bad_config, "an earlier part of this payload has the field '" + name +
                                                  "': the last part must have it too, with the same value"};
  if (!more) return std::move(event.payload);
  if (event.payload && event.payload->size() > payload_max_)
    event.payload = Error{Errc::too_large, "the payload has more than " + std::to_string(payload_max_) +
                                               " bytes (limits.payload_max)"};
  if (event.payload && bytes_ + event.payload->size() > bytes_max)
    event.payload = Error{Errc::too_large, "the unfinished payloads of this client have more than 17MiB"};
  if (event.payload) {
    bytes_ += event.payload->size();
    for (const auto& [name, value] : request.items())
      if (name != "more" && !name.starts_with("payload")) event.fields[name] = hash_of(value);
  }
  open_.emplace(id, std::move(event));
  return std::nullopt;
}

}  // namespace boato
