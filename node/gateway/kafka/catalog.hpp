// SPDX-License-Identifier: Apache-2.0
// Kafka topics as boato topics: "T", or "T/0" and on. Everything that takes a peer waits for it, and belongs
// on a worker thread.
#pragma once

#include <boato/peer.hpp>

#include <map>
#include <mutex>

namespace boato::gateway::kafka {

inline constexpr std::int32_t partitions_max = 1024;

[[nodiscard]] bool is_legal_topic(std::string_view name);

struct TopicLayout {
  std::int32_t partitions = 1;
  bool split = false;  // false: the one partition has the topic's own name

  [[nodiscard]] std::string log_name(std::string_view topic, std::int32_t index) const;
};

// Errors: no_such, bad_name (the name belongs to a native topic of another kind), timeout, not_allowed.
[[nodiscard]] Result<TopicLayout> find_layout(Peer& peer, std::string_view topic);
// The number of partitions of each Kafka topic that the peer has heard of.
[[nodiscard]] std::map<std::string, std::int32_t> list_topics(const Peer& peer);
[[nodiscard]] Result<void> create_topic(Peer& peer, std::string_view topic, std::int32_t partitions,
                                        Contract contract);
[[nodiscard]] Result<void> delete_topic(Peer& peer, std::string_view topic);

// The boato topic behind one partition. Any worker thread may use it.
class PartitionLog {
 public:
  PartitionLog(Peer& peer, std::string_view topic, std::int32_t index)
      : peer_{peer}, topic_{topic}, index_{index} {}

  // It looks the topic up each time, because any peer may have removed it or created it anew. Errors: those
  // of find_layout().
  [[nodiscard]] Result<Topic> open();
  [[nodiscard]] Peer& peer() const { return peer_; }

 private:
  Peer& peer_;
  const std::string topic_;
  const std::int32_t index_;
  std::mutex mutex_;
  std::string name_;
  Topic held_;  // keeps this peer a member between two uses
};

}  // namespace boato::gateway::kafka
