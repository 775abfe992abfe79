// SPDX-License-Identifier: Apache-2.0
// Detects that many links have failed at once.
#pragma once

#include "overlay/membership/liveness.hpp"
#include "overlay/membership/membership_context.hpp"

#include <vector>

namespace boato {

class MassFailureDetector {
 public:
  MassFailureDetector(const MembershipContext& context, Liveness& liveness)
      : context_{context}, liveness_{liveness} {}

  [[nodiscard]] bool ongoing(Time now) const { return now < until_; }

  void on_link_failed(Time now) {
    const MembershipConfig& config = context_.config;
    std::erase_if(recent_, [&](Time at) { return now - at > config.mass_window; });
    if (recent_.size() < recent_max) recent_.push_back(now);
    // Several failures at once suggest more. An idle link would hide its failure for half a minute.
    if (recent_.size() == config.mass_least)
      for (const LinkInfo& link : context_.links.all()) liveness_.doubt(link.id);
    // A mass failure begins when a fifth of the links have failed. Every further failure extends it.
    const std::size_t links_before = context_.links.size() + recent_.size();
    const bool begins = recent_.size() >= config.mass_least && 5 * recent_.size() >= links_before;
    if (begins || ongoing(now)) until_ = now + config.mass_for;
  }

 private:
  static constexpr std::size_t recent_max = 512;

  const MembershipContext& context_;
  Liveness& liveness_;
  std::vector<Time> recent_;  // The times of the failures within mass_window.
  Time until_ = Time::min();
};

}  // namespace boato
