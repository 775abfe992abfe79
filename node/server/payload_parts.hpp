// SPDX-License-Identifier: Apache-2.0
// Joins the payloads that one client sends in several requests. If one part is refused, so is the whole
// payload: its later parts must not become an event.
#pragma once

#include <boato/result.hpp>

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

  // Returns the payload, or the first error, when the last part has come.
  std::optional<Result<std::string>> add(std::int64_t id, Result<std::string> part, bool more);
  // The client has begun so many payloads that their refusals cannot be remembered.
  [[nodiscard]] bool overrun() const { return open_.size() > open_max; }

 private:
  std::map<std::int64_t, Result<std::string>> open_;
  std::size_t bytes_ = 0;
};

}  // namespace boato
