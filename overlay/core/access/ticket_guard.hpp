// SPDX-License-Identifier: Apache-2.0
// Confines the links that rest on a ticket. Only the kinds of frames that a leaf needs pass, in either
// direction, and only for topics that the rights of the other end reach. No other class has to know that
// the other end is a stranger, and a new kind of frame stays closed until it is listed here.
#pragma once

#include "overlay/core/base/topic_table.hpp"

#include <map>

namespace boato {

// Whether the rights concern the topic, a name that it carries or is a partition of, or the requests that it
// serves.
[[nodiscard]] bool rights_reach(const PeerContext& peer, const Rights& rights, std::string_view topic);

class TicketGuard {
 public:
  TicketGuard(PeerContext& peer, const TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // False: the received frame must be dropped.
  [[nodiscard]] bool admits(Time now, const LinkInfo& from, const Frame& frame) {
    return !confines(from) || admits_confined(now, from, frame);
  }
  // Takes the frames that may not leave out of the pending ones.
  void withhold(Time now);
  // Closes the links whose tickets have ended.
  void sweep(Time now);
  void on_link_down(LinkId link) { used_topics_.erase(link); }

 private:
  enum class Direction : std::uint8_t { in, out };

  // A holder trusts the nodes that it has dialled by their URLs.
  [[nodiscard]] bool confines(const LinkInfo& link) const {
    return link.is_keyless && !(peer_.self.holds_ticket && link.relays == 0);
  }
  [[nodiscard]] bool admits_confined(Time now, const LinkInfo& from, const Frame& frame);
  [[nodiscard]] bool lets_pass(Time now, const LinkInfo& link, Bytes envelope, Direction direction);
  [[nodiscard]] bool may_know(Time now, const LinkInfo& link, TopicTag topic) const;
  [[nodiscard]] bool may_state(Time now, const LinkInfo& from, Bytes statements) const;
  [[nodiscard]] bool has_room_for(const LinkInfo& from, TopicTag topic, bool is_created);

  PeerContext& peer_;
  const TopicTable& topics_;
  std::map<LinkId, std::map<TopicTag, bool>> used_topics_;  // true: the holder has created it
};

}  // namespace boato
