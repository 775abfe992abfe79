// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/subscriber_index.hpp"

namespace boato {
namespace {

// Other subscriptions keep track of the events that their filter rejects.
bool ignores_other_events(const TopicSubscriber& subscriber) {
  const SubscriptionState& subscription = subscriber.feed->subscription();
  return subscriber.filter() && !subscriber.provisional && !subscriber.feed->optimistic() &&
         !subscription.shows_filtered() && subscription.options().from.kind() == Start::Kind::now;
}

}  // namespace

SubscriberIndex::SubscriberIndex(std::string_view topic, std::span<const TopicSubscriber> subscribers,
                                 std::uint64_t seed)
    : index_{seed}, reader_{topic} {
  for (const TopicSubscriber& subscriber : subscribers) add(subscriber);
}

void SubscriberIndex::add(const TopicSubscriber& subscriber) {
  if (!ignores_other_events(subscriber)) return unindexed_.push_back(subscriber);
  auto copy = Predicate::parse(subscriber.filter()->text());
  BOATO_CHECK(copy.has_value());
  const InterestId id = index_.add(std::move(*copy));
  by_id_.resize(std::max(by_id_.size(), id.raw() + std::size_t{1}));
  by_id_[id.raw()] = {subscriber};
  ids_.emplace(subscriber.feed, id);
  ++counts_[subscriber.order];
}

void SubscriberIndex::remove(const Feed& feed) {
  const auto entry = ids_.extract(&feed);
  if (!entry)
    return static_cast<void>(std::erase_if(unindexed_, [&](const auto& s) { return s.feed == &feed; }));
  Indexed& removed = by_id_[entry.mapped().raw()];
  --counts_[removed.subscriber.order];
  removed = {};
  index_.remove(entry.mapped());
}

std::size_t SubscriberIndex::indexed(Order order) const {
  const auto count = counts_.find(order);
  return count == counts_.end() ? 0 : count->second;
}

void SubscriberIndex::match(SharedBatch& batch, const Delivery& delivery, std::vector<Match>& out) {
  if (ids_.empty()) return;
  for (std::uint32_t i = delivery.index; i < std::uint32_t{delivery.index} + delivery.count; ++i) {
    index_.match(reader_.read(batch.publisher, batch.first + i, batch.view(i)), found_);
    // Every subscription reports an event with malformed attributes.
    if (!batch.plain && !batch.look_through(i)) {
      found_.clear();
      for (const auto& [feed, id] : ids_) found_.push_back(id);
    }
    for (const InterestId id : found_) {
      Indexed& found = by_id_[id.raw()];
      if (found.match >= out.size() || out[found.match].subscriber != &found.subscriber) {
        found.match = out.size();
        out.push_back({&found.subscriber, i, 0});
      }
      out[found.match].count = i + 1 - out[found.match].index;
    }
  }
}

}  // namespace boato
