// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/consumer_watch.hpp"

#include "overlay/roster/roster.hpp"

namespace boato::queue {

void ConsumerWatch::restart(Time now) {
  absent_.clear();
  check_at_ = now + 2 * context_.config.gone_after;
}

// A guest has no roster entry, but every publisher keeps links to the replicas.
bool ConsumerWatch::is_present(const StreamKey& consumer) const {
  const Self& self = context_.core.self();
  if (consumer.publisher == self.id) return consumer.incarnation == self.incarnation;
  if (const LinkInfo* link = context_.core.links().find(consumer.publisher))
    return link->incarnation == consumer.incarnation;
  const Roster* roster = context_.core.roster(context_.tag);
  const MemberRecord* member = roster ? roster->find(consumer.publisher) : nullptr;
  return member && member->incarnation == consumer.incarnation;
}

void ConsumerWatch::run(Time now, const State& state, Duration delay) {
  if (now < check_at_) return;
  check_at_ = now + context_.config.gone_after / 20;
  std::map<StreamKey, Duty> before = std::exchange(absent_, {});
  for (const auto& [consumer, entry] : state.leases().consumers()) {
    if (is_present(consumer)) continue;
    Duty& duty = absent_[consumer] = before[consumer];
    if (duty.is_due(now, 0, context_.config.gone_after + delay) && context_.publish(Gone{consumer}))
      duty.done(now);
  }
}

}  // namespace boato::queue
