// SPDX-License-Identifier: Apache-2.0
// Joins the payloads that one client sends in several requests. If one part is refused, so is the whole
// payload: its later parts must not become an event.
#pragma once

#include <boato/result.hpp>

#include "node/util/json.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace boato {

class PayloadParts {
 public:
  static constexpr std::size_t bytes_max = std::size_t{17} << 20;  // above what any configuration allows
  static constexpr std::size_t open_max = 1024;

  explicit PayloadParts(std::uint64_t payload_max) : payload_max_{payload_max} {}

  // Returns the payload, or the first error, when the last part has come. The event gets the other fields of
  // the last request, so that request must repeat those of the earlier ones.
  std::optional<Result<std::string>> add(std::int64_t id, const Json& request, Result<std::string> part);
  // An earlier part was refused, so the content of the next ones does not matter.
  [[nodiscard]] bool refused(std::int64_t id) const { return open_.contains(id) && !open_.at(id).payload; }
  // The client has begun so many payloads that their refusals cannot be remembered.
  [[nodiscard]] bool overrun() const { return open_.size() > open_max; }

 private:
  struct Unfinished {
    Result<std::string> payload;
    std::map<std::string, std::size_t> fields{};  // the hash of each value
  };

  std::uint64_t payload_max_;
  std::map<std::int64_t, Unfinished> open_;
  std::size_t bytes_ = 0;
};

}  // namespace boato
