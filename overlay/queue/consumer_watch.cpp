// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/consumer_watch.hpp"

#include "overlay/roster/roster.hpp"

namespace boato::queue {

void ConsumerWatch::restart(Time now) {
  absent_.clear();
  unseen_from_.clear();
  check_at_ = now + 2 * context_.config.gone_after;
}

void ConsumerWatch::on_grants(const State& state, const Changes& changes) {
  for (const LeaseId id : changes.grants)
    if (const LeaseEntry* lease = state.leases().find(id);
        lease && lease->holder && !is_linked(*lease->holder))
      unseen_from_.emplace(*lease->holder, id);
}

bool ConsumerWatch::is_linked(const StreamKey& consumer) const {
  const Self& self = context_.core.self();
  if (consumer.publisher == self.id) return consumer.incarnation == self.incarnation;
  const LinkInfo* link = context_.core.links().find(consumer.publisher);
  return link && link->incarnation == consumer.incarnation;
}

// A guest has no roster entry, but every publisher keeps links to the replicas.
bool ConsumerWatch::is_present(const StreamKey& consumer) const {
  if (consumer.publisher == context_.core.self().id || context_.core.links().find(consumer.publisher))
    return is_linked(consumer);
  const Roster* roster = context_.core.roster(context_.tag);
  const MemberRecord* member = roster ? roster->find(consumer.publisher) : nullptr;
  return member && member->incarnation == consumer.incarnation;
}

bool ConsumerWatch::is_at_rest(const State& state) const {
  return absent_.empty() && unseen_from_.empty() &&
         std::ranges::all_of(state.leases().consumers(),
                             [&](const auto& entry) { return is_linked(entry.first); });
}

void ConsumerWatch::run(Time now, const State& state, Duration delay) {
  if (now < check_at_) return;
  check_at_ = now + context_.config.gone_after / 20;
  std::erase_if(unseen_from_, [&](const auto& entry) {
    return is_linked(entry.first) || !state.leases().consumers().contains(entry.first);
  });
  std::map<StreamKey, Duty> before = std::exchange(absent_, {});
  for (const auto& [consumer, entry] : state.leases().consumers()) {
    if (is_present(consumer)) continue;
    Duty& duty = absent_[consumer] = before[consumer];
    if (!duty.is_due(now, 0, context_.config.gone_after + delay)) continue;
    const auto unseen = unseen_from_.find(consumer);
    if (context_.publish(Gone{consumer, unseen == unseen_from_.end() ? 0 : unseen->second})) duty.done(now);
  }
}

}  // namespace boato::queue
