// SPDX-License-Identifier: Apache-2.0
// Kafka topics as boato topics: "T", or "T/0" and on. Loop thread only.
#pragma once

#include "node/gateway/common/async_peer.hpp"

#include <map>

namespace boato::gateway::kafka {

inline constexpr std::int32_t partitions_max = 1024;

[[nodiscard]] bool is_legal_topic(std::string_view name);

struct TopicLayout {
  std::int32_t partitions = 1;
  bool split = false;  // false: the one partition has the topic's own name

  [[nodiscard]] std::string log_name(std::string_view topic, std::int32_t index) const;
};

// Errors: no_such, bad_name (the name belongs to a native topic of another kind), timeout, not_allowed.
Async<Result<TopicLayout>> find_layout(AsyncPeer& peer, std::string topic);
// The number of partitions of each Kafka topic among these boato topics.
[[nodiscard]] std::map<std::string, std::int32_t> list_topics(const std::vector<TopicInfo>& known);
Async<Result<void>> create_topic(AsyncPeer& peer, std::string topic, std::int32_t partitions,
                                 Contract contract);
Async<Result<void>> delete_topic(AsyncPeer& peer, std::string topic);

// The boato topic behind one partition.
class PartitionLog {
 public:
  PartitionLog(AsyncPeer& peer, std::string_view topic, std::int32_t index)
      : peer_{peer}, topic_{topic}, index_{index} {}

  // It looks the topic up each time, because any peer may have removed it or created it anew. Errors: those
  // of find_layout().
  Async<Result<Topic>> open();
  [[nodiscard]] AsyncPeer& peer() const { return peer_; }

 private:
  AsyncPeer& peer_;
  const std::string topic_;
  const std::int32_t index_;
  std::string name_;
  Topic held_;  // keeps this peer a member between two uses
};

}  // namespace boato::gateway::kafka
