// SPDX-License-Identifier: Apache-2.0
// Spares a filtering subscriber the announcements of the events that it does not get.
// The member leaves the tree of the order channel, and polls a voter. It returns to the tree if an answer is
// late, so a timer here only chooses how the numbers travel.
#pragma once

#include "overlay/core/topics/roster_driver.hpp"
#include "overlay/wire/number_messages.hpp"

namespace boato {

class NumberPoller {
 public:
  NumberPoller(PeerContext& peer, TopicTable& topics, DeliveryPipeline& delivery, RosterDriver& rosters)
      : peer_{peer}, topics_{topics}, delivery_{delivery}, rosters_{rosters} {}

  void on(Time now, const LinkInfo& from, const wire::Numbers& answer, const EventRef& body);
  void on_deadline(Time now, TopicState& topic);

 private:
  // Null: no linked voter answers polls.
  const LinkInfo* pick_voter(const TopicState& topic);
  void ask(const TopicState& topic, LinkId voter, std::uint64_t generation, std::uint64_t number);
  void stop(Time now, TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  DeliveryPipeline& delivery_;
  RosterDriver& rosters_;
};

}  // namespace boato
