// SPDX-License-Identifier: Apache-2.0
// Asks the replicas of topics whether they hold everything that their configuration requires, and answers
// that question for this peer.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <map>
#include <vector>

namespace boato {

class CatchUpSurvey {
 public:
  // Each replica is in one of the lists.
  struct Tally {
    std::vector<PeerId> caught_up;
    std::vector<PeerId> untold;   // It is linked, but runs release 0.1.0, which cannot answer.
    std::vector<PeerId> lagging;  // It is linked, and has not confirmed.
    std::vector<PeerId> absent;
  };

  CatchUpSurvey(PeerContext& peer, const TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // Counts the confirmations that have arrived since `since`, and asks or dials the other replicas.
  [[nodiscard]] Tally poll(Time now, const TopicRecord& record, Time since);
  // Forgets the topics that nobody polls any more.
  void expire(Time now);

  void on(Time now, const LinkInfo& from, const wire::TransferQuery& message);
  void on(Time now, const LinkInfo& from, const wire::TransferDone& message);

 private:
  struct Survey {
    std::uint64_t configuration = 0;
    Time ask_at{}, dial_at{};
    std::map<PeerId, Time> confirmed_at{};
  };

  [[nodiscard]] bool has_caught_up(Time now, TopicTag tag, std::uint64_t configuration) const;

  PeerContext& peer_;
  const TopicTable& topics_;
  std::map<TopicTag, Survey> surveys_;
};

}  // namespace boato
