// SPDX-License-Identifier: Apache-2.0
// The topics this peer uses, between the core and the application's handles: which subscriptions take which
// topic, who waits for a topic to be ready or for members, and batches from outboxes into the core. A name is
// opened only when the peer knows what others know (or after a short while), so that a newcomer does not
// found again what there is. Loop thread only.
#pragma once

#include "node/host/base/answer.hpp"
#include "node/host/base/drop_table.hpp"
#include "node/host/delivery/feed.hpp"
#include "node/host/delivery/log.hpp"
#include "node/host/topics/peer_common.hpp"
#include "overlay/peer_core.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace boato {

struct TopicRequest {
  std::string name;
  std::optional<Contract> contract;
  Duration within{};
  Answer<Result<std::shared_ptr<TopicHandle>>> answer;
};

struct MembersRequest {
  TopicTag topic;
  std::string name;  // `topic` may be that of its domain
  std::size_t count = 0;
  Duration within{};
  Answer<Result<void>> answer;
};

class LocalTopics {
 public:
  LocalTopics(PeerCommon& common, PeerCore& core, HostLog& log, DropTable& drops)
      : common_{common}, core_{core}, log_{log}, drops_{drops} {}

  // --- the application
  void open(Time now, std::shared_ptr<TopicRequest> request, const std::shared_ptr<PeerCommon>& common);
  Result<void> subscribe(Time now, const std::shared_ptr<SubscriptionState>& subscription,
                         std::optional<EventFilter> filter);
  void unsubscribe(Time now, const SubscriptionState* subscription);
  void wait_members(Time now, std::shared_ptr<MembersRequest> request);
  void schedule(const SubscriptionState* subscription);  // it was resumed
  void refill(const SubscriptionState* subscription);    // it lags and has drained
  // Durable: saves what was taken, and answers when a quorum keeps it; or has its cursor forgotten, and
  // answers when no replica has it any more.
  void save(Time now, const SubscriptionState* subscription, Duration within, bool forget,
            std::shared_ptr<Answer<Result<void>>> answer);
  [[nodiscard]] std::size_t subscriptions() const { return feeds_.size(); }
  // What the subscriptions to a topic want, or to the one of its domain with this name, each distinct
  // predicate once.
  [[nodiscard]] std::vector<LocalInterest> interests(TopicTag topic, std::string_view name) const;

  // --- what the core tells
  void on_delivery(Delivery&& delivery);
  void on_gap(const GapNotice& gap);
  void on_notice(Time now, const TopicNotice& notice);
  void on_taken(const TakenNotice& taken);
  void on_ordered(const OrderedNotice& ordered);

  // --- turns
  // Gives the core some of what waits in outboxes. True: there is more, and room for it.
  bool publish(Time now);
  // Opens and answers what has become due. True if the core was called.
  bool settle(Time now);
  // Wakes the subscriptions that got something.
  void wake();

  // --- the end
  [[nodiscard]] std::uint64_t waiting() const;  // events in outboxes
  [[nodiscard]] std::uint64_t untaken() const;  // events that no other member has confirmed
  void close_outboxes();
  void close(SlabPool& slabs);

  [[nodiscard]] std::uint64_t lagging() const;  // subscriptions

 private:
  struct Taker {
    Feed* feed;
    Order order;                              // in which it reads this topic
    std::shared_ptr<const Predicate> part{};  // what it wants where other topics of the domain travel, too
    bool ahead = false;                       // a pattern that takes none of them yet: see attach_patterns
    [[nodiscard]] const Predicate* wants() const { return part ? part.get() : feed->predicate(); }
    // A reader of the past takes what is for it alone.
    [[nodiscard]] bool takes(ReaderId reader, Order told) const {
      return feed->reader == reader && (reader != ReaderId{} || order == told);
    }
    // An optimistic one is handed events in both orders.
    [[nodiscard]] bool takes(const Delivery& d) const {
      const bool early = feed->optimistic() && d.reader == ReaderId{} && d.order == Order::fifo;
      return early || takes(d.reader, d.order);
    }
  };
  struct Topic {
    TopicTag tag;
    const std::string* name = nullptr;
    std::shared_ptr<TopicHandle> handle;                                      // if it is open for publishing
    std::vector<std::pair<TopicTag, std::shared_ptr<TopicHandle>>> others{};  // of its domain, that are too
    std::vector<Taker> feeds;
    bool retell = false;  // what they want together has changed
  };
  struct Pending {
    std::string name;
    std::shared_ptr<TopicRequest> request;  // or
    Feed* feed = nullptr;
    Time since{}, until{};
    Time settle_latest = never;  // founded then, whatever the peer still waits for
    bool opened = false;
    TopicTag tag{};
    std::shared_ptr<PeerCommon> common;
  };
  struct Awaited {
    Feed* feed;
    TopicTag tag;
    bool again = false;  // it was ready before, and hears of everything meanwhile
  };
  struct Save {  // that somebody waits for
    ReaderId reader;
    std::uint64_t number = 0;
    Time until{};
    bool forget = false;
    std::shared_ptr<Answer<Result<void>>> answer;
  };
  struct MembersWait {
    std::shared_ptr<MembersRequest> request;
    Time until{};
  };
  Topic* find(TopicTag tag);
  // Lent to the application, with what of it is for others.
  SharedBatch* lend(const EventRef& bytes, const Topic& topic, std::uint8_t hops);
  void publish_untaken();
  void publish_again(Topic& topic, Seq seq);
  Topic& ensure(TopicTag tag, const std::string& name);
  void attach_patterns(Topic& topic);
  void attach(Topic& topic, Feed& feed);
  void forget_unused();
  void want_anew(Topic& topic);
  void tell_interests(Time now);
  void publish_taken(Time now, TopicTag topic);
  void put(Feed& feed, Item item);
  void touch(Feed& feed);
  bool step(Time now, Pending& pending);  // true: done
  bool open_now(Time now, Pending& pending);
  void refuse(Time now, Topic& topic, const std::string& why);
  void refuse(Pending& pending, Errc code);
  void tell_unordered(const TopicNotice& notice);
  [[nodiscard]] Order contract_order(TopicTag topic) const;
  void tell_quorum(Time now, Topic& topic, const TopicNotice& notice);
  Feed* feed_of(const SubscriptionState* subscription);
  // local_domains.cpp: topics that share one order
  [[nodiscard]] std::shared_ptr<const Predicate> part_of(const Topic& topic, const Feed& feed) const;
  [[nodiscard]] std::shared_ptr<TopicHandle> handle_of(Topic& topic, const std::string& name) const;
  [[nodiscard]] static const TopicHandle* open_handle(const Topic& topic, std::string_view name);
  void leave_gone(Time now);
  void mark_former(SharedBatch& batch) const;
  // local_past.cpp: subscriptions that begin in the past
  Result<void> begin_reader(Time now, TopicTag topic, Feed& feed);
  void end_reader(Time now, Feed& feed);
  void on_reader_notice(Topic& topic, const TopicNotice& notice);
  bool settle_readers(Time now);
  void tell_taken(Time now, Feed& feed);
  bool refill(Feed& feed);

  PeerCommon& common_;
  PeerCore& core_;
  HostLog& log_;
  DropTable& drops_;
  std::vector<std::unique_ptr<Topic>> topics_;  // by tag
  std::vector<std::unique_ptr<Feed>> feeds_;
  std::vector<Pending> pending_;
  std::vector<Awaited> awaited_;  // subscriptions that are not told `ready` yet
  std::vector<MembersWait> member_waits_;
  std::vector<Save> saves_;
  std::vector<Awaited> unordered_;  // who was told that its pattern takes a topic, and its order not
  std::vector<std::shared_ptr<Outbox>> busy_;  // have something, or had
  std::vector<Outbox::Batch> taken_;           // out of an outbox, within publish()
  std::vector<wire::BatchBuilder*> unhashed_;
  std::vector<std::pair<TopicTag, Seq>>
      untaken_;  // events for one of several members, to be for the next one
  std::vector<std::pair<TopicTag, std::string>>
      gone_;  // of a domain, and why: to be left when the core is free
  std::vector<Feed*> touched_;
  std::vector<std::shared_ptr<SubscriptionState>> scheduled_;
  Topic* last_ = nullptr;  // found last
  bool retell_ = false;    // some topic's
};

[[nodiscard]] Error open_error(Errc code, const std::string& name);
[[nodiscard]] Error order_error(const std::string& name, Order contract, Order asked);

}  // namespace boato
