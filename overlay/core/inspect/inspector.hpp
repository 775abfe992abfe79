// SPDX-License-Identifier: Apache-2.0
// Describes the state of this peer's topics and links for status output and topology tools. It changes
// nothing.
#pragma once

#include "overlay/core/inspect/peer_view.hpp"
#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/core/topics/roster_driver.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace boato {

class Roster;

// PeerCore documents the public functions.
class Inspector {
 public:
  Inspector(const PeerContext& peer, TopicTable& topics, const RosterDriver& rosters, const Time& now)
      : peer_{peer}, topics_{topics}, rosters_{rosters}, now_{now} {}

  // The reference is valid until the next call.
  [[nodiscard]] const PeerView& own_view(const ViewQuestion& question);
  [[nodiscard]] std::optional<TopicView> topic(TopicTag tag) const;
  [[nodiscard]] std::vector<TopicView> topics() const;
  [[nodiscard]] std::vector<std::pair<PeerId, bool>> members(TopicTag tag) const;
  [[nodiscard]] const Roster* roster(TopicTag tag) const;
  [[nodiscard]] Seq stored_upto(TopicTag tag, const StreamKey& stream) const;
  [[nodiscard]] bool has_voter_slot(TopicTag tag) const;
  [[nodiscard]] EventRef cached_batch(TopicTag tag, const StreamKey& stream, SeqRange range) const;

 private:
  void describe_route(const TopicState& topic, const ViewQuestion& question);
  void describe_outcome(const TopicState& topic, const ViewQuestion& question);

  const PeerContext& peer_;
  TopicTable& topics_;
  const RosterDriver& rosters_;
  const Time& now_;
  PeerView view_;
};

}  // namespace boato
