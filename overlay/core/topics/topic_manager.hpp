// SPDX-License-Identifier: Apache-2.0
// Opens and closes topics. It counts the uses of each topic, and joins or leaves the topic as they change.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/delivery/former_positions.hpp"
#include "overlay/core/per_topic/topic_use.hpp"
#include "overlay/core/replicas/order_channels.hpp"
#include "overlay/core/streams/stream_ends.hpp"
#include "overlay/core/topics/pattern_set.hpp"
#include "overlay/core/topics/roster_driver.hpp"
#include "overlay/order/heads.hpp"

#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

// What the users of an implicit topic are told when a declaration replaces it.
[[nodiscard]] std::string reason_of_declaration(const TopicRecord& declared);

class TopicManager {
 public:
  TopicManager(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, ReplicaManager& replicas,
               OrderChannels& channels, DeliveryPipeline& delivery, AbsenceWatch& absences,
               RosterDriver& rosters)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        replicas_{replicas},
        channels_{channels},
        delivery_{delivery},
        absences_{absences},
        rosters_{rosters},
        patterns_{peer} {}

  // A contract that this version cannot honour is refused, never weakened.
  [[nodiscard]] static bool is_supported(const Contract& contract);

  // Whether open() would create a topic with replicas. That needs a decision, which must come first.
  [[nodiscard]] bool would_create_replicas(std::string_view name, const Contract& contract,
                                           const Taking& taking) const;
  // PeerCore documents the arguments of these functions. A false result means that nothing changed.
  Result<TopicTag, Errc> open(Time now, std::string_view name, const std::optional<Contract>& contract,
                              Use use, const Taking& taking);
  bool close(Time now, TopicTag tag, Use use, std::optional<Order> order);
  Result<bool, Errc> subscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order);
  bool unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order);

  // Like open(), but it opens the topic of this very name, without regard to domains.
  Result<TopicTag, Errc> open_carrier(Time now, std::string_view name,
                                      const std::optional<Contract>& contract, Use use, const Taking& taking);
  // Creates the state of a topic that is not open, even if the table is full.
  TopicState& instantiate(Time now, const TopicRecord& record);
  // Finds or instantiates the topic of a record without counting a use. Null: the topic needs a later
  // release, or too many topics are open and the drop is counted against `cause`.
  TopicState* ensure_open(Time now, const TopicRecord& record, const PeerId& cause);
  // Opens a newly learned topic if a pattern matches it, or matches a topic in its domain.
  void on_new_record(Time now, const TopicRecord& record);
  // Opens the topics for which the patterns found no room earlier.
  void retry_patterns(Time now);
  [[nodiscard]] std::size_t pattern_count() const { return patterns_.size(); }
  // Call this after the uses of a topic have changed. It destroys a topic that has no use left.
  void apply_uses(Time now, TopicState& topic);
  void destroy(Time now, TopicState& topic);
  // The lease of an implicit topic has ended.
  void destroy_expired(Time now, TopicState& topic);
  // This peer's next event in the topic gets the number after `last`.
  void start_own_stream_after(Time now, TopicState& topic, Seq last);
  [[nodiscard]] StreamEnds& stream_ends() { return stream_ends_; }
  // Leaves every topic because the peer is shutting down. The application gets no further notices.
  void leave_all(Time now);

 private:
  void match_patterns(Time now, const TopicRecord& named, std::optional<Time> arrived = {});
  void update_orders(TopicState& topic);
  void update_delivery(TopicState& topic);
  void update_role(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  ReplicaManager& replicas_;
  OrderChannels& channels_;
  DeliveryPipeline& delivery_;
  AbsenceWatch& absences_;
  RosterDriver& rosters_;
  PatternSet patterns_;
  StreamEnds stream_ends_;
  FormerPositions former_positions_;
  std::map<TopicTag, Time> unmatched_;  // When the new topics arrived for which the patterns lacked room.
  bool patterns_lacked_room_ = false;
  // The causal context of recently closed topics. Events published after a reopen depend on it.
  struct ClosedContext {
    TopicTag topic;
    Digest log;
    Heads heads;
  };
  std::vector<ClosedContext> closed_contexts_;
};

}  // namespace boato
