// SPDX-License-Identifier: Apache-2.0
// HostInspector reports the state of a running peer to tools: topology, topics and dropped events.
// It also runs the surveys, which request the state of other peers. Loop thread only.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/base/drop_table.hpp"
#include "node/engine/topics/subscription_table.hpp"
#include "node/host/inspect/name_cache.hpp"
#include "node/host/inspect/survey.hpp"
#include "node/host/net/network.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace boato {

class HostInspector {
 public:
  // The totals of the core's counters, indexed by Counter.
  using CoreCounters = std::array<std::uint64_t, counters>;

  // All arguments must outlive the inspector. `addresses` are the addresses at which this peer is reachable.
  HostInspector(const PeerCommon& common, PeerCore& core, Network& network,
                const SubscriptionTable& subscriptions, const DropTable& drops,
                const std::vector<Address>& addresses)
      : common_{common},
        core_{core},
        network_{network},
        subscriptions_{subscriptions},
        drops_{drops},
        addresses_{addresses} {}

  [[nodiscard]] Topology topology();
  [[nodiscard]] std::vector<TopicInfo> topics() const;
  [[nodiscard]] std::optional<TopicInfo> topic(std::string_view name) const;
  [[nodiscard]] std::vector<Dropped> drops() const;

  // The result is empty if `topic` names an unknown topic.
  void start_survey(Time now, Duration within, std::size_t peers_max, const SurveyTopic& topic,
                    Survey::Done done);
  // Asks these members of the topic, and nobody else.
  void start_survey(Time now, Duration within, std::span<const PeerId> members, TopicTag topic,
                    Survey::Done done);
  // Passes the responses that the core has received to their surveys.
  void collect_responses(Time now, NameCache& names);
  // Repeats unanswered requests and completes the surveys that are finished or overdue.
  void on_tick(Time now);
  [[nodiscard]] bool has_surveys() const { return !surveys_.empty(); }
  // Completes all surveys with the responses received so far.
  void close();

 private:
  // `view` is that of the topic's carrier, if it is open.
  [[nodiscard]] TopicInfo describe(const TopicRecord& named, const TopicRecord* carrier,
                                   const std::optional<TopicView>& view) const;

  const PeerCommon& common_;
  PeerCore& core_;
  Network& network_;
  const SubscriptionTable& subscriptions_;
  const DropTable& drops_;
  const std::vector<Address>& addresses_;
  std::vector<std::unique_ptr<Survey>> surveys_;
  std::uint32_t last_survey_token_ = 0;
};

}  // namespace boato
