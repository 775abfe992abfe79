// SPDX-License-Identifier: Apache-2.0
// Reads the durable cursors of a topic from its replicas, without taking one over.
// A question names the last cursor that the asker has. The answer has the next ones, and is empty at the end.
#pragma once

#include "overlay/peer_core.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace boato {

class CursorSurvey {
 public:
  // The positions of each cursor, sorted by stream.
  using Positions = std::map<std::string, std::vector<StreamSpan>>;

  explicit CursorSurvey(PeerCore& core) : core_{core} {}

  // Asks the replicas that have not answered. Call it again until it returns the positions that a quorum has.
  // `survey` is a number of the caller's, other than 0. Another number starts again.
  [[nodiscard]] std::optional<Positions> poll(Time now, TopicTag topic, std::uint64_t survey);
  void cancel(TopicTag topic) { surveys_.erase(topic); }
  // For the service `cursors`. False: the message is malformed.
  bool on_message(Time now, const DirectMessage& message);

 private:
  struct Replica {
    std::string after;
    Time ask_at{};
    bool done = false;
  };
  struct Survey {
    std::uint64_t number = 0;
    std::map<PeerId, Replica> replicas{};
    Positions positions{};
  };

  void answer(Time now, const DirectMessage& question, std::uint64_t survey, std::string_view after);

  PeerCore& core_;
  std::map<TopicTag, Survey> surveys_;
};

}  // namespace boato
