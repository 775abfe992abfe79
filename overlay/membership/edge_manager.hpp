// SPDX-License-Identifier: Apache-2.0
// Adds and removes this peer's edges in the overlay graph. It keeps both views, the pending requests and the
// failure detection consistent with each change, and it trims surplus edges.
#pragma once

#include "overlay/membership/liveness.hpp"
#include "overlay/membership/neighbour_finder.hpp"

#include <cstdint>

namespace boato {

class EdgeManager {
 public:
  EdgeManager(MembershipContext& context, Liveness& liveness, ActiveView& active, PassiveView& passive,
              NeighbourFinder& finder)
      : context_{context}, liveness_{liveness}, active_{active}, passive_{passive}, finder_{finder} {}

  // The link is an edge, or a request to make it one is pending.
  [[nodiscard]] bool uses(LinkId link) const { return active_.find(link) || finder_.awaits_answer_on(link); }

  // These two do not notify the other end. add() returns false if the active view is full.
  bool add(const LinkInfo& link, std::uint32_t their_degree);
  void remove(Time now, LinkId link);

  // Adds the edge and sends ACCEPT. If the active view is full, it sends REFUSE and returns false.
  bool accept(Time now, const LinkInfo& from, std::uint32_t their_degree, Effects& fx);
  void refuse(Time now, const LinkInfo& from, Effects& fx) const;
  // Sends DISCONNECT and removes the edge. The link stays open, because topics may use it.
  void disconnect(Time now, const LinkInfo& link, CloseReason why, Effects& fx);
  // Evicts the neighbour with the highest degree if the active view is at its cap.
  void make_room(Time now, Effects& fx);
  // Sends DISCONNECT on every link, and drops all edges and requests.
  void leave(Time now, Effects& fx);

  void start(Time now) { schedule_trim(now); }
  // Drops at most one surplus edge in each period.
  void trim(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return next_trim_; }

 private:
  void send_disconnect(Time now, const LinkInfo& link, CloseReason why, Effects& fx) const;
  void evict(Time now, const ActivePeer& neighbour, Effects& fx);
  void schedule_trim(Time now) { next_trim_ = now + context_.rng().jitter(context_.config.trim_every); }

  MembershipContext& context_;
  Liveness& liveness_;
  ActiveView& active_;
  PassiveView& passive_;
  NeighbourFinder& finder_;
  Time next_trim_ = never;
};

}  // namespace boato
