// SPDX-License-Identifier: Apache-2.0
// Deletes this peer's copy of a topic when the peer has been replaced, and all present replicas have synced
// everything in it. Until then, it sends them what they lack.
#pragma once

#include "overlay/core/replicas/catch_up_survey.hpp"
#include "overlay/core/topics/topic_manager.hpp"

#include <map>
#include <set>

namespace boato {

class CopyCleaner {
 public:
  CopyCleaner(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas, TopicManager& manager,
              RosterDriver& rosters, CatchUpSurvey& survey)
      : peer_{peer},
        topics_{topics},
        replicas_{replicas},
        manager_{manager},
        rosters_{rosters},
        survey_{survey} {}

  // Call it every second.
  void sweep(Time now);

 private:
  [[nodiscard]] bool is_redundant(Time now, const TopicState& topic, const TopicRecord& record) const;
  // False: the present replicas need nothing of the copy.
  [[nodiscard]] bool offer_copy(TopicState& topic);
  [[nodiscard]] bool keep_for_numbers(const TopicState& topic);
  void delete_copy(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  TopicManager& manager_;
  RosterDriver& rosters_;
  CatchUpSurvey& survey_;
  std::set<TopicTag> copies_;  // the replicas that their configurations do not name
  // The last events of each copy in memory that had no numbers when the copy became redundant.
  std::map<TopicTag, std::map<StreamTag, Seq>> unnumbered_;
  std::uint64_t seen_edits_ = 0;
};

}  // namespace boato
