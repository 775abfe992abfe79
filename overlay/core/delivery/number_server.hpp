// SPDX-License-Identifier: Apache-2.0
// Answers the polls of filtering members from the cached announcements of a voter.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_table.hpp"
#include "overlay/wire/number_messages.hpp"

namespace boato {

class NumberServer {
 public:
  NumberServer(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  void on(const LinkInfo& from, const wire::NumbersAsk& ask);
  // Call it after each announcement.
  void answer_waiting(TopicState& topic);

 private:
  void answer(const LinkInfo& to, TopicState& topic, Bytes frontiers);

  PeerContext& peer_;
  TopicTable& topics_;
};

}  // namespace boato
