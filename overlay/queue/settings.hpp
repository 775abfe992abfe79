// SPDX-License-Identifier: Apache-2.0
// The options of a queue. They are the note of its topic's contract, so they never change.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/system_topics.hpp"
#include "overlay/effects/past.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace boato::queue {

inline constexpr std::string_view topic_prefix = queue_topics;

[[nodiscard]] inline std::string topic_of(std::string_view queue) {
  return std::string{topic_prefix}.append(queue);
}
[[nodiscard]] inline std::string name_of(std::string_view topic) {
  return std::string{topic.substr(topic_prefix.size())};
}

// Two targets of dead letters that are no queue names. Keepers resolve them when they forward.
inline constexpr std::string_view discarding_target = "+", default_target = "#";
// The queue that default_target stands for.
[[nodiscard]] std::string default_dead_letter_queue(std::string_view queue);

struct Settings {
  Duration lease = std::chrono::seconds{30};
  std::uint64_t tries_max = 5;  // 0: no limit
  std::uint64_t depth_max = 0;  // 0: no limit
  bool keyed = false;           // only one message of a key is leased at a time
  std::string dead_letter{};    // a queue, or discarding_target; empty: default_target
  std::string pattern{};        // the binding; empty: there is none
  std::string where{};
  PastKind from = PastKind::now;  // where the binding starts in the topics that exist at first
  std::uint64_t from_value = 0;
  // The fields below need the format queue-2.
  std::string priority{};  // an attribute
  std::uint8_t priority_max = 0;
  bool single_consumer = false;
  std::uint64_t bytes_max = 0;  // 0: no limit
  bool drop_oldest = false;

  [[nodiscard]] bool is_extended() const {
    return !priority.empty() || single_consumer || bytes_max > 0 || drop_oldest;
  }
  bool operator==(const Settings&) const = default;
};

[[nodiscard]] Contract contract_of(const Settings& settings, Durability durability, std::uint32_t replicas);
// Empty if the contract is not that of a queue of this release.
[[nodiscard]] std::optional<Settings> settings_of(const Contract& contract);

}  // namespace boato::queue
