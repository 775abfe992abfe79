// SPDX-License-Identifier: Apache-2.0
// Tries to replace a relayed link by a direct TCP connection between two NATs.
// The two ends exchange their public endpoints over the link, and connect to each other at the same moment.
// Each NAT then takes the other end's SYN for an answer. This works if both NATs keep the source port.
// LinkMover moves the link to the new connection.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/relay/link_events.hpp"
#include "overlay/wire/relay_messages.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class HolePuncher {
 public:
  HolePuncher(RelayContext& context, Rng rng) : context_{context}, rng_{rng} {}

  // Call it every second. The end with the smaller key makes the offers.
  void sweep(Time now);
  void on(Time now, const LinkInfo& from, const wire::Punch& message);
  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now);
  void take_dials(std::vector<DialWish>& out);

 private:
  struct Attempt {
    unsigned count = 0;
    Time next_at{};  // No offer is made or answered before.
    std::optional<wire::PunchStep> expects{};
    Address own{}, other{};
    Time offered_at{}, connect_at = never;
  };

  [[nodiscard]] bool is_eligible(const LinkInfo& link) const;
  // Chooses the own endpoint and sends it. False: no neighbour has reported a public address.
  bool send_endpoint(const LinkInfo& link, Attempt& attempt, wire::PunchStep step);
  void connect(const LinkInfo& link, const Attempt& attempt);

  RelayContext& context_;
  Rng rng_;
  std::map<LinkId, Attempt> attempts_;
  std::vector<DialWish> dials_;
};

}  // namespace boato
