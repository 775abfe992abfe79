// SPDX-License-Identifier: Apache-2.0
// Asks other peers to become neighbours, and keeps the requests that are not answered yet. While the active
// view is below its target, a timer selects candidates from the passive view.
#pragma once

#include "overlay/membership/passive_view.hpp"
#include "overlay/membership/seed_dialer.hpp"

#include <vector>

namespace boato {

class NeighbourFinder {
 public:
  struct Request {
    PeerId peer;
    LinkId link;  // Zero while the peer is being dialled.
    Time deadline{};
    wire::Want want{};  // Never `urgent`: the degree at the time of sending decides that.
  };

  NeighbourFinder(MembershipContext& context, const ActiveView& active, const PassiveView& passive,
                  const MassFailureDetector& mass_failure, SeedDialer& seeds)
      : context_{context}, active_{active}, passive_{passive}, mass_failure_{mass_failure}, seeds_{seeds} {}

  // Sends NEIGHBOR, after a dial if there is no link. Returns false if the call did nothing.
  bool request(Time now, const PeerId& peer, const wire::AddressList& addresses, wire::Want want,
               Effects& fx);
  // Records a request without sending NEIGHBOR. A JOIN is such a request.
  void expect_answer(Time now, const LinkInfo& link);
  void send_request(LinkId link, wire::Want want, Effects& fx) const;
  void end_request(const PeerId& peer);
  void expire_requests(Time now);
  void clear() { requests_.clear(); }
  [[nodiscard]] const Request* find(const PeerId& peer) const;
  [[nodiscard]] bool awaits_answer_on(LinkId link) const;
  // The degree that this peer reaches if all requests are accepted.
  [[nodiscard]] std::size_t expected_degree() const { return active_.degree() + requests_.size(); }

  // A peer is not selected as a candidate during its cooldown.
  void start_cooldown(Time now, const PeerId& peer, Duration length);
  [[nodiscard]] bool in_cooldown(Time now, const PeerId& peer) const;

  void start(Time now);
  // Sends the request that waited for this link, and returns it. Returns null if there is none.
  const Request* on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_link_down(LinkId link);
  void on_neighbour_added();
  void on_neighbour_removed(Time now);
  // A request has failed. A peer below its minimum selects new candidates by this deadline.
  void retry_by(Time deadline);
  void fill(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  struct Cooldown {
    PeerId peer;
    Time until{};
  };

  [[nodiscard]] Request* edit(const PeerId& peer);
  bool request_one_of(Time now, const PeerSet& candidates, bool newest_first, Effects& fx);

  MembershipContext& context_;
  const ActiveView& active_;
  const PassiveView& passive_;
  const MassFailureDetector& mass_failure_;
  SeedDialer& seeds_;
  std::vector<Request> requests_;
  std::vector<Cooldown> cooldowns_;
  Time next_fill_ = never;
  Duration fill_backoff_{};
};

}  // namespace boato
