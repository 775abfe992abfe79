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

  void on_request(Time now, const PeerId& keeper) { asked_at_[keeper] = now; }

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

  const Context& context_;
  std::map<PeerId, Time> asked_at_;
};

}  // namespace boato::queue
