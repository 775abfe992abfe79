// SPDX-License-Identifier: Apache-2.0
// Plays the applications that read the history of a topic from its beginning. This class checks one rule:
//   open   A core does not reject a valid request to open a reader.
#pragma once

#include "tools/sim/world/topic_clients.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace boato::sim {

class HistoryClients {
 public:
  HistoryClients(Cluster& cluster, Checkers& checkers, Stepper& stepper, TopicClients& clients)
      : cluster_{cluster}, checkers_{checkers}, stepper_{stepper}, clients_{clients} {}

  // The peer subscribes, and each of its processes also replays the topic.
  void add_replay(std::uint32_t peer, std::uint32_t topic);
  // The subscription moves to another peer when its owner dies, and from time to time while the owner runs.
  void add_durable(std::uint32_t topic, const std::optional<Filter>& filter);
  // From now on a durable subscription moves only if its owner fails.
  void stop_voluntary_moves() { voluntary_moves_ = false; }

  void on_start(const SimPeer& peer);

 private:
  // `durable` is the number of a durable subscription, or 0.
  void open_reader(ProcessId process, std::uint32_t topic, std::size_t durable);
  void move_durables();
  void move_durable(std::size_t number);

  Cluster& cluster_;
  Checkers& checkers_;
  Stepper& stepper_;
  TopicClients& clients_;
  std::map<std::uint32_t, std::vector<std::uint32_t>> replays_;  // the topics of each peer
  std::map<std::size_t, Time> next_move_;                        // by durable subscription
  bool voluntary_moves_ = true;
};

}  // namespace boato::sim
