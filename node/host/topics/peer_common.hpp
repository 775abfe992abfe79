// SPDX-License-Identifier: Apache-2.0
// What handles (Topic, Publication, Subscription) keep of their peer. It outlives the peer, and answers
// `closed` then.
#pragma once

#include <boato/subscription.hpp>
#include <boato/topic.hpp>

#include "node/host/access/own_rights.hpp"
#include "node/host/base/loop_lender.hpp"
#include "node/host/delivery/delivery_thread.hpp"
#include "node/host/delivery/shared_batch.hpp"
#include "node/host/publish/outbox.hpp"
#include "node/host/publish/outbox_gate.hpp"
#include "node/host/publish/publish_pace.hpp"
#include "node/host/publish/receipts.hpp"
#include "node/host/publish/refusal_log.hpp"
#include "node/host/publish/timings.hpp"
#include "node/loop/inbox.hpp"

#include <atomic>
#include <forward_list>
#include <memory>
#include <string>
#include <vector>

namespace boato {

class Host;
class PartitionWatch;
struct ReadBudget;

struct PeerCommon : std::enable_shared_from_this<PeerCommon> {
  PeerId id;
  Incarnation incarnation;
  std::string name;
  std::vector<std::string> addresses;
  std::size_t payload_max = wire::payload_bytes_max;
  std::size_t cache_bytes_max = SIZE_MAX;
  std::size_t subscriptions_max = SIZE_MAX;
  bool is_leaf = false;
  Inbox inbox;
  LoopLender loop;
  RefusalLog refusals{inbox};
  OwnRights rights;
  std::unique_ptr<PublishPace> pace;  // null unless a publisher's rate is limited below the default
  Timings timings;
  OutboxGate disk_outbox;
  std::atomic<bool> is_offline{false};
  std::shared_ptr<OutboxHub> outboxes;
  std::shared_ptr<ReadBudget> read_budget;
  std::shared_ptr<DeliveryThread> delivery;
  std::shared_ptr<BatchHome> home = std::make_shared<BatchHome>();
  std::atomic<std::uint64_t> refused_full{0};   // would_block answers
  std::atomic<std::uint64_t> last_request{0};   // numbers requests and responders
  std::atomic<bool> has_older_replicas{false};  // see older_replicas.hpp
  Host* host = nullptr;                         // for tasks on the loop thread only
  std::shared_ptr<PartitionWatch> partitions;   // the same; null until it is needed
};

// One topic that is open for publishing; what Topic and Publication point to. Topics of one domain share tag,
// outbox and receipts: their events are one stream.
struct TopicHandle {
  std::shared_ptr<PeerCommon> peer;
  TopicTag tag;
  std::string name;
  std::atomic<std::uint32_t> replicas{0};  // that keep it; 0: nobody does
  std::shared_ptr<Outbox> outbox;
  std::shared_ptr<ReceiptBook> receipts;
  std::uint64_t life = 0;         // of one of a domain: as of its record
  std::atomic<bool> gone{false};  // deleted, while others of its domain go on
  // Takes this handle's place when the name has moved to a prefix topic. It is set before `gone`.
  std::shared_ptr<TopicHandle> successor;
  // Any thread. The reference stays valid when the topic gets another contract.
  [[nodiscard]] const Contract& contract() const { return *contract_.load(std::memory_order_acquire); }
  // Loop thread.
  void set_contract(Contract contract) {
    contract_.store(&contracts_.emplace_front(std::move(contract)), std::memory_order_release);
  }
  // As events name it: empty unless it shares the stream with others.
  [[nodiscard]] std::string_view own_name() const {
    return contract().domain.empty() ? std::string_view{} : std::string_view{name};
  }

 private:
  std::forward_list<Contract> contracts_;
  std::atomic<const Contract*> contract_{nullptr};
};

// Any thread. The handle itself, or its last successor.
[[nodiscard]] inline const std::shared_ptr<TopicHandle>& current(const std::shared_ptr<TopicHandle>& handle) {
  return handle && handle->gone && handle->successor ? current(handle->successor) : handle;
}

struct TopicAccess {
  // With a target as another event had it; empty: everybody.
  static Result<Publication> publish(const Topic& topic, Bytes payload, const PublishOptions& options,
                                     Bytes target);
  // The same without a wait. The payload may exceed its limit by the envelope.
  static Result<Publication> try_publish(const Topic& topic, Bytes payload, const PublishOptions& options,
                                         Bytes target, std::size_t envelope_bytes);
  // The same with the payload, the time and the expiry of `old`.
  static Result<Publication> republish(const Topic& topic, const wire::EventView& old,
                                       const PublishOptions& options, Bytes target);
  // Events with other keys need not break PublishOptions::expect.
  static Result<Publication> publish_for_key(const Topic& topic, Bytes payload,
                                             const PublishOptions& options);
  // Into the topic of a queue. The payload may exceed its limit by the envelope. `verdicts` may be null.
  static Result<Publication> put(const std::shared_ptr<TopicHandle>& queue, Bytes payload,
                                 const PublishOptions& options, bool wait, std::size_t envelope_bytes,
                                 std::shared_ptr<VerdictBook> verdicts);
  static Topic make(std::shared_ptr<TopicHandle> handle, std::shared_ptr<PartitionRouter> router = {}) {
    Topic topic;
    topic.router_ = std::move(router);
    topic.handle_ = std::move(handle);
    return topic;
  }
  static const std::shared_ptr<TopicHandle>& handle(const Topic& topic) { return topic.handle_; }
  static Publication publication(const std::shared_ptr<TopicHandle>& handle, Seq seq, ReceiptLevel level,
                                 std::uint32_t copies) {
    Publication p;
    p.id_ = {handle->peer->id, handle->peer->incarnation.raw(), seq.raw()};
    p.level_ = level;
    p.copies_ = copies;
    p.topic_ = handle;
    return p;
  }
};

struct SubscriptionAccess {
  static Subscription make(std::shared_ptr<ItemSource> source);
  static ItemSource* source(const Subscription& subscription);
  // The caller must cancel the source.
  static std::shared_ptr<ItemSource> release(Subscription subscription) {
    return std::move(subscription.state_);
  }
  // Only for a result of start_subscription().
  static SubscriptionState& state(const Subscription& subscription);
};

}  // namespace boato
