// SPDX-License-Identifier: Apache-2.0
// Moves a relayed link to a direct connection without losing or reordering a frame. The link keeps its id, so
// the machines above notice nothing.
//
// Each end sends LINK_MOVE first on the new connection. An end that receives it sends all further frames
// there, and LINK_MOVED as its last frame on the circuit. It holds the connection's frames back until the
// other end's LINK_MOVED arrives. If the first frame is any other, the connection replaces the link.
#pragma once

#include "overlay/relay/relayed_links.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class LinkMover {
 public:
  LinkMover(RelayContext& context, RelayedLinks& relayed) : context_{context}, relayed_{relayed} {}

  // True: the new connection is to continue a relayed link, and is no link of its own.
  bool begin(Time now, const LinkUp& up);
  // True: the frame belongs to a move that is under way. It comes back as an event if the core needs it.
  bool hold(LinkId connection, Flow flow, Bytes envelope, const EventRef& body);
  // LINK_MOVED has arrived. Returns the connection if the move is complete.
  std::optional<LinkUp> on_moved(LinkId link);
  // Moves that hold() has completed.
  [[nodiscard]] std::vector<std::pair<LinkId, LinkUp>> take_completed() {
    return std::exchange(completed_, {});
  }
  // Returns the link that has ended with the host's connection.
  LinkId on_connection_down(LinkId connection);
  void on_link_down(LinkId link, CloseReason why);
  void sweep(Time now);

  // The link that a host's connection carries.
  [[nodiscard]] LinkId link_of(LinkId connection) const;
  // The connection on which a link that began as a relayed one sends.
  [[nodiscard]] std::optional<LinkId> connection_of(LinkId link) const;
  [[nodiscard]] bool moving() const { return !moves_.empty(); }

 private:
  struct Move {
    LinkUp direct;
    LinkId link;
    std::array<std::uint8_t, 16> tag{};  // of the relayed link
    Time until{};
    bool agreed = false;   // the other end's LINK_MOVE has arrived
    bool drained = false;  // its LINK_MOVED has arrived
    bool lost = false;     // the relayed link has ended
    std::vector<FrameArrived> held{};
    std::size_t held_bytes = 0;
  };
  using Moves = std::vector<Move>;

  void agree(Move& move);
  void replay(Moves::iterator move, LinkId as);
  void abandon(Moves::iterator move, CloseReason why);

  RelayContext& context_;
  RelayedLinks& relayed_;
  Moves moves_;
  std::vector<std::pair<LinkId, LinkUp>> completed_;
  std::map<LinkId, LinkId> links_;        // by connection
  std::map<LinkId, LinkId> connections_;  // by link
};

}  // namespace boato
