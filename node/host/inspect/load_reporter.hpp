// SPDX-License-Identifier: Apache-2.0
// Describes the load of this peer's links and topics. Loop thread only.
#pragma once

#include "node/host/inspect/load_report.hpp"
#include "node/host/net/network.hpp"

#include <bitset>
#include <map>

namespace boato {

class LoadReporter {
 public:
  LoadReporter(const PeerCore& core, const Network& network) : core_{core}, network_{network} {}

  void tick(Time now);
  [[nodiscard]] report::Links links(Time now) const;
  [[nodiscard]] report::LinkLoad describe(Time now, const LinkInfo& link) const;
  // The topics that this peer subscribes to, or has published in lately.
  [[nodiscard]] std::vector<report::TopicLoad> topics(Time now) const;
  // Bytes move, but more slowly than this peer has them to send. A link that has stalled is not saturated.
  [[nodiscard]] bool is_saturated(Time now, const LinkInfo& link) const;

 private:
  // Backpressure makes a full link look free at some moments, so a report also considers the last samples.
  struct Samples {
    std::bitset<6> sending, receiving;
  };

  [[nodiscard]] const Link* link_of(const LinkInfo& link) const;
  void add_topics(Time now, const LinkInfo& link, report::LinkLoad& load) const;
  void add_delayed(Time now, const LinkInfo& link, TopicTag topic, report::LinkLoad& load) const;

  const PeerCore& core_;
  const Network& network_;
  std::map<PeerId, Samples> samples_;  // only of links that were saturated in one of them
  Time next_sample_{};
};

}  // namespace boato
