// SPDX-License-Identifier: Apache-2.0
// Finds out whether a gateway of release 0.2.0 runs. It would not understand newer queues and bindings, and
// would erase some of them. Such a gateway answers no note.
#pragma once

#include "node/gateway/common/presence.hpp"

#include <set>

namespace boato::gateway::amqp {

class Releases {
 public:
  Releases(const PeerId& self, Presence& presence) : self_{self}, presence_{presence} {
    presence_.on_note([this](const Event& note) {
      current_.insert(note.id().publisher);
      if (note.find("hello") != nullptr) presence_.send_note({{"here", true}});
    });
  }

  [[nodiscard]] bool has_older() const {
    constexpr int questions_max = 3;
    return std::ranges::any_of(unanswered_, [this](const auto& entry) {
      return entry.second > questions_max && !current_.contains(entry.first);
    });
  }

  void on_second() {
    std::map<PeerId, int> before = std::exchange(unanswered_, {});
    for (const Member& gateway : presence_.gateways())
      if (gateway.id != self_ && !current_.contains(gateway.id))
        unanswered_[gateway.id] = before[gateway.id] + 1;
    if (!unanswered_.empty()) presence_.send_note({{"hello", true}});
  }

 private:
  const PeerId self_;
  Presence& presence_;
  std::set<PeerId> current_;
  std::map<PeerId, int> unanswered_;  // counts the questions
};

}  // namespace boato::gateway::amqp
