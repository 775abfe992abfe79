// SPDX-License-Identifier: Apache-2.0
// TopicOpener opens topics in the core for publishers and for subscriptions that name one topic. It reopens
// a subscription when its topic is deleted or replaced. Loop thread only.
//
// Opening an unknown name creates the topic, so TopicOpener first asks the neighbours. Without their answers
// it creates nothing and calls nothing absent, however long it waits. A peer that is out of touch has nobody
// left to ask. It still creates topics for its own programs, but it calls none absent either.
#pragma once

#include "node/engine/base/answer.hpp"
#include "node/engine/topics/history_feeds.hpp"
#include "node/engine/topics/last_value_feeds.hpp"
#include "node/engine/topics/prefix_mover.hpp"
#include "overlay/membership/topic_record.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato {

struct TopicRecord;

// A request to open a topic for publishing.
struct TopicRequest {
  std::string name;
  std::optional<Contract> contract;
  Duration within{};
  bool find_only = false;  // opens nothing: the answer is null if the name has a carrier, and else an error
  bool removes = false;    // with find_only: a removal follows
  bool existing = false;   // an unknown name is an error
  bool resolves = false;   // the answer is null if the name stands for the partitions from NAME/0 on
  bool is_free = false;    // a lookup of the same call has found no such name, so none is needed
  bool declared = false;   // set before the answer: this request has created the declaration
  Answer<Result<std::shared_ptr<TopicHandle>>> answer;
};

class TopicOpener {
 public:
  using Route = SubscriptionTable::Route;

  TopicOpener(PeerCore& core, HandleTable& handles, SubscriptionTable& subscriptions, Dispatcher& dispatcher,
              HistoryFeeds& history, PrefixMover& prefixes, LastValueFeeds& last_values)
      : core_{core},
        handles_{handles},
        subscriptions_{subscriptions},
        dispatcher_{dispatcher},
        history_{history},
        prefixes_{prefixes},
        last_values_{last_values} {}

  // These two functions queue the work. process_pending() does it.
  void open_for_publishing(Time now, std::shared_ptr<TopicRequest> request, std::shared_ptr<PeerCommon> peer);
  void open_for_feed(Time now, Feed& feed);
  // Drops the queued work of a feed that is about to be destroyed.
  void forget(const Feed& feed);

  // The core has closed the topic, because it was deleted or joined a domain. Subscriptions
  // reopen the name. The call destroys `route`.
  void on_topic_closed(Time now, const Route& route, const std::string& reason);
  // The core has moved the topic to another contract. Handles of a declared topic become invalid, since the
  // application asked for the old contract. A subscription that cannot simply continue is reopened.
  void on_topic_moved(const Route& route, const TopicNotice& notice);
  // A topic in a domain was closed, and the domain stays open. Leaving the topic needs calls
  // into the core, which is still draining its effects, so process_pending() does the work.
  void on_domain_topic_closed(TopicTag own_tag, const std::string& reason);
  // A prefix topic, or a topic under one, has appeared. process_pending() moves the affected names.
  void on_rerouted() { rerouted_ = true; }

  // Returns true if the core may have new effects.
  bool process_pending(Time now);
  // Fails all pending requests of publishers.
  void fail_all(const Error& error);
  [[nodiscard]] bool has_pending() const { return !pending_.empty(); }

 private:
  // Exactly one of `request` and `feed` is set. A feed has no deadlines.
  struct PendingOpen {
    std::string name;
    std::shared_ptr<TopicRequest> request;
    Feed* feed = nullptr;
    std::shared_ptr<PeerCommon> peer;  // for the handle of a request
    Time queued_at{};
    Time discovery_deadline = never;            // ends the wait for bootstrap, for replicas and for a domain
    Time deadline = never;                      // ends the wait for the topic to become ready
    std::optional<TopicTag> tag;                // set once the topic of a request is open
    std::shared_ptr<TopicHandle> handle;        // keeps that topic from being released
    LookupState lookup = LookupState::pending;  // of the name
    LookupState partition_lookup = LookupState::pending;  // of its first partition
    std::size_t links_asked = 0;                          // the revision of the links at the last question
    bool declares = false;          // the request creates the topic, so it waits for the replicas
    bool from_first_event = false;  // the feed waited in an implicit topic when its carrier was declared
    bool has_told_wait = false;
    bool creates_no_topic = false;  // the feed reads history, and its topic was removed or refused
  };

  // The advance functions return true when the entry is finished.
  bool advance_request(Time now, PendingOpen& pending);
  bool advance_feed(Time now, PendingOpen& pending);
  [[nodiscard]] bool awaits_contact(Time now, PendingOpen& pending, const TopicRecord* carrier);
  [[nodiscard]] bool awaits_discovery(Time now, PendingOpen& pending, const TopicRecord* carrier);
  // `answered` if the request needs no question.
  [[nodiscard]] LookupState lookup_for_request(Time now, PendingOpen& pending);
  [[nodiscard]] LookupState ask_neighbours(Time now, PendingOpen& pending, const TopicRecord* carrier);
  void watch_other_partitions(Time now, const std::string& name);
  [[nodiscard]] static bool resolves_partitions(const PendingOpen& pending);
  [[nodiscard]] bool may_have_other_carrier(const PendingOpen& pending, const TopicRecord& carrier) const;
  [[nodiscard]] Error request_error(Errc code, const TopicRequest& request) const;
  [[nodiscard]] bool awaits_room(Time now, const PendingOpen& pending, Errc code) const;
  // Only a declaration creates the topic of a group.
  [[nodiscard]] static bool outbox_stands_in(Time now, const PendingOpen& pending);
  [[nodiscard]] bool lacks_contract(Time now, const std::string& name) const;
  [[nodiscard]] bool is_missing_group(const PendingOpen& pending) const;
  [[nodiscard]] bool awaits_group(Time now, const PendingOpen& pending) const;
  void close_group_feed(Feed& feed);
  void reroute(Time now);
  const Route& ensure_route(TopicTag tag, const std::string& name);
  void attach_feed(Time now, Feed& feed, TopicTag tag);
  void reject_feed(Feed& feed, Error error);
  [[nodiscard]] Error subscribe_error(Errc code, const SubscriptionState& subscription) const;
  void leave_domain_topic(Time now, TopicTag own_tag, const std::string& reason);
  void reopen(Time now, Feed& feed, const std::string& reason);

  PeerCore& core_;
  HandleTable& handles_;
  SubscriptionTable& subscriptions_;
  Dispatcher& dispatcher_;
  HistoryFeeds& history_;
  PrefixMover& prefixes_;
  LastValueFeeds& last_values_;
  bool rerouted_ = false;
  bool compared_once_ = false;
  std::vector<PendingOpen> pending_;
  std::vector<std::pair<TopicTag, std::string>> closed_domain_topics_;  // each with the reason
  std::vector<std::pair<Feed*, std::string>> reopening_;                // each with the reason
};

}  // namespace boato
