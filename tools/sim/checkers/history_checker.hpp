// SPDX-License-Identifier: Apache-2.0
// Checks that history readers receive what a quorum has acknowledged. The delivery oracle's rules also apply
// to each reader.
//   replay    A reader from the beginning receives every acknowledged event that retention has not evicted.
//   durable   A durable subscription processes every acknowledged event, although it moves between peers.
//   live      A reader that reports `live` has received everything that was acknowledged before it opened.
//             In a total order, that is every event that had its sequence number by then.
#pragma once

#include "tools/sim/checkers/durability_checker.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato::sim {

class HistoryChecker {
 public:
  HistoryChecker(const Cluster& cluster, Reporter reporter, Ghost& ghost, const DurabilityChecker& durability)
      : cluster_{cluster}, reporter_{reporter}, ghost_{ghost}, durability_{durability} {}

  void on_reader_opened(const SimReader& reader);
  void on_notice(const SimPeer& peer, const TopicNotice& notice);
  void check_end() const;

 private:
  // Some events of one stream.
  struct Events {
    const SimTopic& topic;
    const StreamKey& stream;
    const std::vector<SeqRange>& ranges;
  };

  [[nodiscard]] bool must_survive(const DurabilityChecker::Acknowledged& events,
                                  const TopicRecord& record) const;
  // Describes the first event that matches the filter and is not accounted for.
  [[nodiscard]] std::optional<std::string> first_missing(const Events& events,
                                                         const std::optional<Filter>& filter,
                                                         const std::function<bool(Seq)>& accounted_for) const;
  [[nodiscard]] bool received_or_evicted(const SimReader& reader, const StreamKey& stream, Seq seq) const;
  [[nodiscard]] Seq last_numbered(const SimTopic& topic, const StreamKey& key) const;
  void check_live(const SimPeer& peer, const SimReader& reader);
  void check_replays(const Events& events) const;
  void check_durables(const Events& events) const;

  const Cluster& cluster_;
  Reporter reporter_;
  Ghost& ghost_;
  const DurabilityChecker& durability_;
  // For each reader, the events that were acknowledged when it opened.
  std::map<std::size_t, std::vector<std::pair<StreamKey, std::vector<SeqRange>>>> expected_;
};

}  // namespace boato::sim
