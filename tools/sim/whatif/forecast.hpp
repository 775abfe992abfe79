// SPDX-License-Identifier: Apache-2.0
// The result of simulating a surveyed overlay, and its text and JSON forms.
#pragma once

#include "tools/sim/runner/summary.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato::sim {

struct Forecast {
  // The subscribers of one topic that lack events.
  struct Shortfall {
    std::string topic;
    std::vector<std::string> subscribers;
    std::uint64_t expected = 0, delivered = 0;  // at these subscribers
  };
  struct LostQuorum {
    std::string topic;
    std::uint32_t replicas = 0, reachable = 0;
    bool is_elsewhere = false;  // The nodes that are cut off have it.
  };
  // It covers the events that the remaining peers publish after the loss.
  struct Loss {
    std::vector<std::string> names{}, peers{};  // the arguments, and all that they stand for
    Duration observed{};
    std::uint64_t expected = 0, delivered = 0;
    Duration latency_max{};
    std::optional<Duration> recovery{};  // See DeliveryTally::time_to_recover.
    std::vector<Shortfall> stalled{};
  };

  std::uint64_t seed = 0;
  std::uint32_t scale = 1, nodes = 0, leaves = 0, sites = 0, topics = 0;
  Duration measured{};
  double load_share = 1;  // It is less if the full load is too much to simulate.
  Summary summary;        // before the loss
  std::vector<Shortfall> behind;
  std::optional<Loss> loss;
  // These two describe the end of the run.
  std::vector<std::string> cut_off;
  std::vector<LostQuorum> lost_quorums;
  std::vector<std::string> assumptions;
};

[[nodiscard]] std::string to_text(const Forecast& forecast);
[[nodiscard]] std::string to_json(const Forecast& forecast);

}  // namespace boato::sim
