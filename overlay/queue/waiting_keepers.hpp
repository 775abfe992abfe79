// SPDX-License-Identifier: Apache-2.0
// Remembers the keepers that are linked but still wait for the log. They do no duties, so the keepers behind
// them move up. Such a keeper shows itself by the requests that it publishes every few seconds.
#pragma once

#include "overlay/queue/context.hpp"

#include <map>

namespace boato::queue {

class WaitingKeepers {
 public:
  explicit WaitingKeepers(const Context& context) : context_{context} {}

  // After a restart of all replicas, every keeper has waited for the log. Those requests arrive when this
  // keeper has just begun to serve, and would make every keeper the first.
  void on_serving(Time now) { counts_from_ = now + requests_arrive_within; }
  void on_request(Time now, const PeerId& keeper) {
    if (now >= counts_from_) asked_at_[keeper] = now;
  }

  // How many of the linked replicas before this one are waiting.
  [[nodiscard]] std::size_t ahead(Time now) {
    std::erase_if(asked_at_, [now](const auto& entry) { return now - entry.second >= repeats_within; });
    const TopicRecord* record = asked_at_.empty() ? nullptr : context_.core.directory().find(context_.tag);
    if (!record) return 0;
    std::size_t count = 0;
    for (const PeerId& replica : record->replicas.voters()) {
      if (replica == context_.core.self().id) break;
      if (asked_at_.contains(replica) && context_.core.links().find(replica)) ++count;
    }
    return count;
  }

 private:
  static constexpr Duration repeats_within = std::chrono::seconds{10};
  static constexpr Duration requests_arrive_within = std::chrono::seconds{2};

  const Context& context_;
  std::map<PeerId, Time> asked_at_;
  Time counts_from_{};
};

}  // namespace boato::queue
