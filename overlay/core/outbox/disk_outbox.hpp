// SPDX-License-Identifier: Apache-2.0
// Store-and-forward for a peer with a data folder and no replicas.
//
// Every own batch of a disk topic is written to an OutboxLog. It is sent at once if nothing waits before it.
// Otherwise it follows the backlog, in a window that leaves the link to other topics. The stream of an
// earlier incarnation is sent under its own IDs, and is complete at a quorum before the next one begins.
// The outbox follows its topic into a restore, and waits until the restore has ended.
#pragma once

#include "overlay/core/outbox/outbox_log.hpp"
#include "overlay/core/topics/publish_path.hpp"
#include "overlay/wire/order_messages.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <map>
#include <set>
#include <vector>

namespace boato {

class DiskOutbox {
 public:
  DiskOutbox(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, DeliveryPipeline& delivery,
             TopicManager& manager, PublishPath& publisher);

  // Takes the outboxes out of what the store holds.
  void recover(std::vector<StoredTopic>& stored);
  void on_store_replaced();
  void on_read(Time now, const ReadWish& wish, const ReadAnswer& answer);
  void on(Time now, const LinkInfo& from, const wire::Held& message);
  void on(Time now, const LinkInfo& from, const wire::Decided& message);
  void finish_step(Time now);

  [[nodiscard]] bool takes(const TopicState& topic) const;
  [[nodiscard]] bool has_room(const TopicState& topic, bool for_little) const;
  bool publish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first);
  // Takes the signed batches with which this process's stream began while its topic was in memory. False: the
  // caller must send them.
  bool adopt(Time now, TopicState& topic, std::span<const EventRef> batches);
  [[nodiscard]] Seq last_accepted(const TopicState& topic) const;
  // Events that neither the store nor a quorum holds.
  [[nodiscard]] std::uint64_t unsafe_events(TopicTag tag) const;
  // Events are on their way, and no backlog is behind them.
  [[nodiscard]] bool is_nearly_done(Time now) const;

  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::vector<OutboxView> views(Time now) const;
  // Starts a read of the events behind this one. Its answer has OutboxLog::export_reader. Empty: there are
  // none.
  std::optional<ReadWish> read_after(TopicTag tag, Incarnation incarnation, Seq seq);
  void discard(Time now, TopicTag tag);

 private:
  struct Entry {
    OutboxLog log;
    Seq reported{};  // as accepted
    bool holds_topic = false;
    // Of the streams of earlier incarnations. A replica's acknowledgement counts while its link lives.
    std::map<std::pair<StreamTag, LinkId>, Seq> held{};
    std::map<StreamTag, Seq> decided{};
    Time resend_at{}, ask_at{};
    Time awaits_all_until = never;  // The next stream waits until then for a replica outside the quorum.
    unsigned resends = 0;
    bool is_rewound = false;  // The next batch is the first of a resend.
    bool awaits_restore = false;
    // While the peer has a neighbour: when the replicas last confirmed anything, and what that was.
    Time progress_at = never;
    std::pair<Incarnation, Seq> progress{};
    Time moved_at{};           // the last change of `progress`
    bool is_standing = false;  // Events wait, and none has been confirmed for a second.

    [[nodiscard]] TopicTag destination() const { return tag_of(log.destination()); }
  };

  OutboxLog& log_of(Time now, const TopicState& topic);
  // The outbox whose earlier streams go to this topic, or null.
  [[nodiscard]] Entry* sender_to(TopicTag topic);
  // An earlier topic of the name whose outbox has events for this one.
  [[nodiscard]] std::optional<TopicTag> moved_to(TopicTag topic) const;
  void follow_topic(Time now, Entry& entry);
  void watch_progress(Time now, Entry& entry) const;
  [[nodiscard]] std::string stall(Time now, const Entry& entry) const;

  [[nodiscard]] bool holds_back(const TopicState& topic) const;
  [[nodiscard]] std::string obstacle(Time now, const Entry& entry) const;
  // False: the topic has nothing left in the outbox.
  bool advance(Time now, TopicTag own, Entry& entry);
  // True while the last event of the oldest stream has no number. It asks a replica meanwhile.
  bool awaits_number(Time now, const TopicState& topic, Entry& entry);
  void settle_current(Time now, const TopicState& topic, Entry& entry);
  void settle_earlier(Time now, const TopicState& topic, Entry& entry);
  void send_backlog(Time now, const TopicState& topic, Entry& entry);
  void send_earlier(Time now, TopicState& topic, const EventRef& batch);
  void push_to_replicas(const TopicState& topic, const EventRef& batch);
  void deliver_locally(Time now, TopicState& topic, const EventRef& bytes);
  void make_room();

  PeerContext& peer_;
  TopicTable& topics_;
  Journal& journal_;
  DeliveryPipeline& delivery_;
  TopicManager& manager_;
  PublishPath& publisher_;
  std::map<TopicTag, Entry> entries_;
  std::set<TopicTag> active_;  // those with events
};

}  // namespace boato
