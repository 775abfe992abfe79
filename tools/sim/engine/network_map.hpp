// SPDX-License-Identifier: Apache-2.0
// A network that is described pair by pair. It takes the place of the random delays and reachability.
#pragma once

#include <boato/types.hpp>

#include <cstdint>

namespace boato::sim {

// A queue that frames pass in turn. All pairs of peers with the same `id` share its bandwidth.
struct Lane {
  std::uint32_t id = 0;
  std::uint64_t bytes_per_s = 0;  // 0 means no limit.
};

class NetworkMap {
 public:
  [[nodiscard]] virtual bool listens(std::uint32_t peer) const = 0;
  [[nodiscard]] virtual bool can_dial(std::uint32_t from, std::uint32_t to) const = 0;
  [[nodiscard]] virtual Duration delay(std::uint32_t from, std::uint32_t to) const = 0;  // one way
  [[nodiscard]] virtual Lane lane(std::uint32_t from, std::uint32_t to) const = 0;

 protected:
  ~NetworkMap() = default;
};

}  // namespace boato::sim
