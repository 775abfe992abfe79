// SPDX-License-Identifier: Apache-2.0
// The limits of which a peer has used 80 % or more.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class PeerContext;
class TopicTable;

struct TightLimit {
  std::string what;   // It completes "12 of 15".
  std::string topic;  // It is empty for a limit of the whole peer.
  std::uint64_t used = 0, most = 0;
};

struct TightLimits {
  std::vector<TightLimit> found;

  void check(std::string_view what, std::uint64_t used, std::uint64_t most, std::string_view topic = {}) {
    if (used > 0 && used >= most - most / 5)
      found.push_back({std::string{what}, std::string{topic}, used, most});
  }
};

[[nodiscard]] TightLimits find_tight_limits(const PeerContext& peer, const TopicTable& topics);

}  // namespace boato
