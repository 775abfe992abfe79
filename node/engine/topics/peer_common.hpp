// SPDX-License-Identifier: Apache-2.0
// What handles (Topic, Publication, Subscription) keep of their peer. It outlives the peer, and answers
// `closed` then.
#pragma once

#include <boato/subscription.hpp>
#include <boato/topic.hpp>

#include "node/engine/access/own_rights.hpp"
#include "node/engine/base/api_call.hpp"
#include "node/engine/base/ports.hpp"
#include "node/engine/delivery/shared_batch.hpp"
#include "node/engine/publish/outbox.hpp"
#include "node/engine/publish/outbox_gate.hpp"
#include "node/engine/publish/publish_pace.hpp"
#include "node/engine/publish/receipts.hpp"
#include "node/engine/publish/refusal_log.hpp"
#include "node/engine/publish/timings.hpp"

#include <atomic>
#include <forward_list>
#include <memory>
#include <string>
#include <vector>

namespace boato {

class Engine;
class ItemSource;
class PartitionRouter;
class VerdictBook;
class PartitionWatch;
struct ReadBudget;

struct PeerCommon : std::enable_shared_from_this<PeerCommon> {
  PeerCommon(std::shared_ptr<const ClockPort> clock_port, std::shared_ptr<WakerPort> waker_port,
             std::shared_ptr<Deliverer> deliverer)
      : clock{std::move(clock_port)}, waker{std::move(waker_port)}, delivery{std::move(deliverer)} {}

  const std::shared_ptr<const ClockPort> clock;
  const std::shared_ptr<WakerPort> waker;
  const std::shared_ptr<Deliverer> delivery;
  PeerId id;
  Incarnation incarnation;
  std::string name;
  std::size_t payload_max = wire::payload_bytes_max;
  std::size_t cache_bytes_max = SIZE_MAX;
  std::size_t subscriptions_max = SIZE_MAX;
  bool is_leaf = false;
  RefusalLog refusals{*clock, *waker};
  OwnRights rights{*clock};
  std::unique_ptr<PublishPace> pace;  // null unless a publisher's rate is limited below the default
  Timings timings;
  OutboxGate disk_outbox;
  std::atomic<bool> is_offline{false};
  std::shared_ptr<OutboxHub> outboxes;
  std::shared_ptr<ReadBudget> read_budget;
  std::shared_ptr<BatchHome> home = std::make_shared<BatchHome>(clock);
  std::atomic<std::uint64_t> refused_full{0};   // would_block answers
  std::atomic<std::uint64_t> last_request{0};   // numbers requests and responders
  std::atomic<bool> has_older_replicas{false};  // see older_replicas.hpp
  Engine* engine = nullptr;                     // for tasks on the loop thread only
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
  // The peer was out of touch when it created the topic, so the name may have another contract, or
  // partitions.
  std::atomic<bool> opened_blind{false};
  // Takes this handle's place when the name has moved to a prefix topic. It is set before `gone`.
  std::shared_ptr<TopicHandle> successor;
  // While events are copied to the successor: the last one that has been. See LateEvents.
  std::atomic<std::uint64_t> copied_upto{UINT64_MAX};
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

// The waits that a publishing thread may make. The engine has none of its own.
struct PublishWaits {
  // Waits for the publisher's turn and reserves room. Null: a full outbox gives would_block.
  bool (*for_room)(PeerCommon&, Outbox&, std::size_t size, Duration within) = nullptr;
  // Waits for a call. Null: the event has no target, or the caller is the loop thread.
  Result<void> (*for_call)(PeerCommon&, ApiCall<void>) = nullptr;
};

struct TopicAccess {
  // Topic::publish and Topic::try_publish.
  static Result<Publication> publish(const Topic& topic, Bytes payload, const PublishOptions& options,
                                     const PublishWaits& waits = {});
  // With a target as another event had it; empty: everybody. The payload may exceed its limit by the
  // envelope.
  static Result<Publication> publish_to(const Topic& topic, Bytes payload, const PublishOptions& options,
                                        Bytes target, const PublishWaits& waits,
                                        std::size_t envelope_bytes = 0);
  // The same with the payload, the time and the expiry of `old`.
  static Result<Publication> republish(const Topic& topic, const wire::EventView& old,
                                       const PublishOptions& options, Bytes target,
                                       const PublishWaits& waits);
  // Events with other keys need not break PublishOptions::expect. It never waits.
  static Result<Publication> publish_for_key(const Topic& topic, Bytes payload,
                                             const PublishOptions& options);
  // Into the topic of a queue. The payload may exceed its limit by the envelope. `verdicts` may be null.
  static Result<Publication> put(const std::shared_ptr<TopicHandle>& queue, Bytes payload,
                                 const PublishOptions& options, const PublishWaits& waits,
                                 std::size_t envelope_bytes, std::shared_ptr<VerdictBook> verdicts);
  // Publication::wait with no time.
  static Result<Receipt> receipt(const Publication& publication);
  // Calls `done` when receipt() is final, however long a quorum is missing.
  static void on_outcome(const Publication& publication, std::function<void(const Result<Receipt>&)> done);
  // What must change before receipt() is final. Null: it is.
  static ChangeSignal* awaited_by(const Publication& publication);
  static const std::shared_ptr<PartitionRouter>& router(const Topic& topic) { return topic.router_; }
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
  static Subscription make(PeerCommon& peer, std::shared_ptr<ItemSource> source);
  static ItemSource* source(const Subscription& subscription);
  // The caller must cancel the source.
  static std::shared_ptr<ItemSource> release(Subscription subscription) {
    return std::move(subscription.state_);
  }
  // Only for a result of start_subscription().
  static SubscriptionState& state(const Subscription& subscription);
};

}  // namespace boato
