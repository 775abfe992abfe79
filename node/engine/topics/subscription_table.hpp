// SPDX-License-Identifier: Apache-2.0
// SubscriptionTable owns the feeds (one per subscription) and records which feeds receive which topic.
// It reports the combined filter of each topic's feeds to the core. Loop thread only.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/delivery/feed.hpp"
#include "node/engine/topics/combined_filter.hpp"
#include "node/engine/topics/handle_table.hpp"
#include "node/engine/topics/member_events.hpp"
#include "node/engine/topics/subscriber_index.hpp"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace boato {

class SubscriptionTable {
 public:
  using Subscriber = TopicSubscriber;
  // The subscribers of one topic. Every topic that is in use has a route, even if it is only published to.
  // The topics in a domain share the route of their carrier.
  struct Route {
    TopicTag tag;
    std::shared_ptr<const std::string> name;  // delivered events share it
    std::vector<Subscriber> subscribers;
    bool interest_changed = false;
    mutable bool lacks_quorum = false;  // by the last notice of the core
    CombinedFilter interest{};
    mutable std::unique_ptr<SubscriberIndex> index{};  // see SubscriptionTable::index_of
    mutable std::uint64_t bytes_delivered = 0;         // of the events that a subscription has taken
    mutable std::optional<MemberEvents> members{};     // from the first `ready` on, unless they are hidden
  };
  // A feed that is due to receive the status `ready` for a topic.
  struct ReadyWait {
    Feed* feed;
    TopicTag tag;
    bool repeated = false;  // the feed has received `ready` before
  };

  SubscriptionTable(PeerCore& core, const HandleTable& handles) : core_{core}, handles_{handles} {}

  // --- Feeds
  // Attaches a pattern feed to the existing routes. The caller attaches any other feed.
  Feed& add_feed(std::unique_ptr<Feed> feed);
  // Detaches and destroys the feed, and removes the routes that only it has used.
  void remove_feed(const Feed& feed);
  [[nodiscard]] Feed* find_feed(const SubscriptionState* subscription) const;
  // The newest removed tombstone that the subscription's history has named, or 0.
  [[nodiscard]] std::uint64_t purged_in(const SubscriptionState& subscription) const;
  [[nodiscard]] const std::list<std::unique_ptr<Feed>>& feeds() const { return feeds_; }

  // --- Routes
  [[nodiscard]] const Route* find_route(TopicTag tag) const;
  // Null if the route has few subscribers. The index is built when it is first needed.
  [[nodiscard]] static SubscriberIndex* index_of(const Route& route, const ClockPort& clock);
  // Whether a subscription of the topic has no room for further events.
  [[nodiscard]] bool lags(TopicTag tag) const;
  // Creates the route if it does not exist, and attaches the pattern feeds to a new route.
  const Route& ensure_route(TopicTag tag, const std::string& name);
  void remove_route(TopicTag tag);
  // Removes the routes that have no handle and only provisional subscribers.
  void remove_unused_routes();
  // Both functions require that the route exists.
  void attach(TopicTag tag, Feed& feed);
  void attach_patterns(TopicTag tag);
  // Detaches a feed that names one topic.
  void detach(TopicTag tag, const Feed& feed);

  // Adapts the subscribers to the topic's new contract. Detaches and returns those that cannot continue: the
  // contract lacks their order, or they depend on the old topic's history or sequence numbers.
  [[nodiscard]] std::vector<Feed*> update_orders(TopicTag tag);

  // --- The status `ready`
  [[nodiscard]] const ReadyWait* find_ready_wait(const Feed& feed, TopicTag tag) const;
  [[nodiscard]] const std::vector<ReadyWait>& ready_waits() const { return ready_waits_; }
  void repeat_ready_wait(Feed& feed, TopicTag tag);
  void cancel_ready_wait(const Feed& feed, TopicTag tag);
  // Removes and returns the waits whose topics are ready.
  [[nodiscard]] std::vector<ReadyWait> take_ready();

  // --- Filters
  // Returns the feed's predicate, restricted to the domain's topics that the feed subscribed to. Returns null
  // if the route is not a domain or the feed subscribed to the whole domain.
  [[nodiscard]] std::shared_ptr<const Predicate> domain_filter(const Route& route, const Feed& feed) const;
  [[nodiscard]] bool interests_changed() const { return !changed_interests_.empty(); }
  // Sends the changed interests to the core. Do not call this while the core drains its effects: the effects
  // of the call would be lost.
  void flush_interests(Time now);
  // Lists the distinct predicates of the subscriptions to `name`, which is the topic `tag` or a topic in its
  // domain.
  [[nodiscard]] std::vector<LocalInterest> interests(TopicTag tag, std::string_view name) const;

  // Returns the default contract if the topic is unknown.
  [[nodiscard]] const Contract& contract_of(TopicTag tag) const;
  [[nodiscard]] Order contract_order(TopicTag tag) const { return contract_of(tag).order; }

 private:
  struct FeedEntry {
    std::list<std::unique_ptr<Feed>>::iterator place;
    std::vector<TopicTag>
        attached;  // includes every route of a feed that names one topic; empty for a pattern
  };

  [[nodiscard]] bool is_unused(const Route& route) const;
  [[nodiscard]] bool is_on_disk(TopicTag tag) const {
    return contract_of(tag).durability == Durability::disk;
  }
  void remove_subscriber(Route& route, const Feed& feed);
  void mark_interest_changed(Route& route);

  PeerCore& core_;
  const HandleTable& handles_;
  std::list<std::unique_ptr<Feed>> feeds_;
  std::unordered_map<const SubscriptionState*, FeedEntry> entries_;
  std::vector<Feed*> patterns_;
  std::map<TopicTag, Route> routes_;
  mutable const Route* last_found_ = nullptr;  // caches the result of find_route()
  std::vector<ReadyWait> ready_waits_;
  std::vector<TopicTag> changed_interests_;  // the routes that have interest_changed set
  std::set<std::pair<Time, TopicTag>> interest_deadlines_;
};

}  // namespace boato
