// SPDX-License-Identifier: Apache-2.0
// Answers accusations against this peer with a newer entry, which voids them. Only the accused can refute.
#pragma once

#include "overlay/roster/local_member.hpp"
#include "overlay/roster/roster_context.hpp"

#include <vector>

namespace boato {

class Refuter {
 public:
  Refuter(const RosterContext& ctx, LocalMember& local) : ctx_{ctx}, local_{local} {}

  void on_accused(Time now, const Accusation& accusation, UpdateSource source, LinkId from, Effects& fx);
  void on_link_down(LinkId link) { std::erase(informants_, link); }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return refute_at_; }

 private:
  const RosterContext& ctx_;
  LocalMember& local_;
  // These links have sent an accusation in a page. They get the refutation directly, since a broadcast may
  // miss them.
  std::vector<LinkId> informants_;
  Time refute_at_ = never;
};

}  // namespace boato
