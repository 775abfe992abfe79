// SPDX-License-Identifier: Apache-2.0
// Tells the messages in mqtt/live that are older than a subscription from the newer ones, without clocks.
// A node that widens its predicate may be sent older events too. It therefore asks each gateway how far its
// stream has come. The answers are the fence of the subscriptions that begin afterwards.
#pragma once

#include "node/gateway/common/presence.hpp"

#include <set>

namespace boato::gateway::mqtt {

// The last event that each gateway had published.
struct Fence {
  std::map<PeerId, EventId> last;

  [[nodiscard]] bool excludes(const EventId& event) const;
};

class Fences {
 public:
  Fences(Context& context, Presence& presence);

  // It is valid for every subscription that begins from now on.
  [[nodiscard]] const std::shared_ptr<const Fence>& newest() const { return newest_; }
  // `done` runs, possibly at once, when newest() excludes what was published before the call. A gateway that
  // does not answer within half a second is not waited for until it answers again.
  void renew(Loop::Task done);
  void on_published(const EventId& event) { own_ = event; }

 private:
  void ask();
  void on_note(const Event& note);
  void finish_if_answered();

  Context& context_;
  Presence& presence_;
  EventId own_;
  std::shared_ptr<const Fence> newest_ = std::make_shared<Fence>();
  std::uint64_t questions_ = 0;
  std::string question_;  // the open one
  std::set<PeerId> awaited_, silent_;
  std::vector<Loop::Task> asked_, next_;  // they wait for the open question, and for the one after it
  Loop::Handle timeout_;
};

}  // namespace boato::gateway::mqtt
