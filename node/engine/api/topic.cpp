// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/topic.hpp"

#include <boato/compaction.hpp>
#include <boato/topic.hpp>

#include "node/engine/api/aiming.hpp"
#include "node/engine/api/calls.hpp"
#include "node/engine/api/partition_router.hpp"
#include "node/engine/api/pending_batch.hpp"
#include "node/engine/publish/lone_events.hpp"
#include "node/engine/publish/verdict_book.hpp"
#include "node/engine/topics/peer_common.hpp"
#include "node/util/units.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::size_t key_bytes_max = 255;

Error too_large(const std::string& what, std::size_t bytes, std::size_t bytes_max, const char* setting = "") {
  return {Errc::too_large, what + " has " + std::to_string(bytes) + " bytes, at most " +
                               std::to_string(bytes_max) + " are allowed" + setting};
}

// What this version's contracts do not offer is refused, never weakened.
std::optional<Error> not_offered(const PublishOptions& options, const Contract& contract,
                                 std::uint32_t replicas) {
  if (options.expect && !wire::is_total(contract.order))
    return Error{Errc::not_allowed, "expect needs a topic with total order"};
  if (options.expect && options.receipt != ReceiptLevel::by_contract &&
      options.receipt != ReceiptLevel::ordered)
    return Error{Errc::not_allowed,
                 "expect is checked when the event is ordered: omit receipt, or use 'ordered'"};
  if (options.keep_from > 0 && (contract.hold != Hold::checkpoint || !contract.domain.empty()))
    return Error{Errc::not_allowed,
                 "keep_from needs a topic with hold checkpoint that is not part of a domain"};
  if (options.ttl > Duration{0} && contract.hold == Hold::checkpoint)
    return Error{Errc::not_allowed,
                 "a topic with hold checkpoint keeps events until a checkpoint: omit the time to live"};
  if (options.receipt == ReceiptLevel::ordered && !wire::is_total(contract.order))
    return Error{Errc::not_allowed,
                 "receipt 'ordered' needs a topic with total order: use 'accepted' or 'stored'"};
  if (options.receipt == ReceiptLevel::all && replicas == 0)
    return Error{Errc::not_allowed,
                 "receipt 'all' needs a topic with replicas (durability disk, order total, or uniform): use "
                 "'accepted' or 'stored'"};
  if (replicas < contract.min_replicas) {
    Error error{Errc::no_quorum,
                "the topic has " + std::to_string(replicas) + " of the " +
                    std::to_string(contract.min_replicas) +
                    " replicas that its contract requires: start more nodes and wait until it has grown"};
    error.needed = contract.min_replicas;
    error.reachable = replicas;
    return error;
  }
  if (replicas > 0 && options.copies > replicas) {
    Error error{Errc::no_quorum, "the topic has " + std::to_string(replicas) +
                                     " replicas: copies must not exceed that number"};
    error.needed = options.copies;
    error.reachable = replicas;
    return error;
  }
  if (options.receipt == ReceiptLevel::stored && contract.reliability == Reliability::unreliable)
    return Error{Errc::not_allowed,
                 "an unreliable topic gives no 'stored' receipts: use 'accepted', or a reliable topic"};
  if (options.wait_for_slow && contract.reliability == Reliability::unreliable)
    return Error{Errc::not_allowed, "an unreliable topic cannot wait for slow subscribers"};
  if (options.copies > ReceiptBook::copies_max)
    return Error{Errc::not_allowed, "copies may be at most " + std::to_string(ReceiptBook::copies_max)};
  return std::nullopt;
}

std::optional<Error> check_producer(const PublishOptions& options, const TopicHandle& topic) {
  if (!wire::is_total(topic.contract().order) || options.expect ||
      (options.receipt != ReceiptLevel::by_contract && options.receipt != ReceiptLevel::ordered))
    return Error{
        Errc::not_allowed,
        "a producer's sequence needs a topic with total order, the receipt 'ordered', and no expect"};
  if (topic.peer->has_older_replicas)
    return Error{Errc::no_quorum, "a producer's sequence needs release 0.3.0 on every storage node"};
  return std::nullopt;
}

std::optional<Error> check_compactable(const PublishOptions& options, const TopicHandle& topic) {
  if (options.key.empty())
    return Error{Errc::not_allowed, topic.name + " is compacted, so each event needs a key"};
  if (options.keep_from > 0 || options.to.kind() != Target::Kind::everyone)
    return Error{Errc::not_allowed,
                 topic.name + " is compacted, so its events have no target and no keep_from"};
  return std::nullopt;
}

wire::EventGroup group_of(const ProducerSequence& producer, std::size_t events) {
  return {static_cast<std::uint32_t>(events), producer_mark(producer)};
}

struct Encoded {
  // Not initialised: written only where an event has attributes or extras.
  std::array<std::byte, wire::attribute_bytes_max> attributes;
  std::array<std::byte, 1280> ext;
  TargetRoom target;
};

std::optional<Error> encode(const TopicHandle& topic, const PublishOptions& options, Encoded& room,
                            std::optional<Bytes> given, const wire::EventGroup& group, wire::EventView& event,
                            const PublishWaits& waits = {}) {
  if (!options.producer.name.empty() || group.count > 0) event.flags |= wire::event_with_condition;
  if (!options.attributes.empty()) {
    const auto size = wire::encode_attributes(options.attributes, room.attributes);
    if (!size)
      return Error{
          size.error(),
          size.error() == Errc::bad_name
              ? "attribute names must be unique, non-empty UTF-8 without NUL, and strings UTF-8 without NUL"
              : "the attributes exceed a limit: 32 attributes, 64 bytes per name, 1 "
                "KiB per string, 8 KiB in total"};
    event.attributes = Bytes{room.attributes}.first(*size);
  }
  const std::string_view own_name = topic.own_name();
  if (!own_name.empty()) event.flags |= wire::event_with_topic;
  if (options.key.size() > key_bytes_max) return too_large("the key", options.key.size(), key_bytes_max);
  if (options.content_type.size() > wire::content_type_bytes_max)
    return too_large("the content type", options.content_type.size(), wire::content_type_bytes_max);
  if (options.to.kind() != Target::Kind::everyone) {  // predicates read these to decide who wants the event
    const auto size = wire::encode_ext(
        {.content_type = options.content_type, .key = bytes(options.key), .topic = own_name}, room.ext);
    if (!size) return Error{size.error(), "the content type is not UTF-8"};
    event.ext = Bytes{room.ext}.first(*size);
  }
  const auto target = given ? Result<Bytes>{*given} : aim(topic, options.to, event, room.target, waits);
  if (!target) return target.error();
  if (options.key.empty() && options.content_type.empty() && target->empty() && !options.expect &&
      own_name.empty() && options.keep_from == 0 && group.count == 0)
    return std::nullopt;
  const std::uint64_t only_as =
      options.expect ? std::min(*options.expect, ~std::uint64_t{1}) + 1 : std::uint64_t{0};
  const auto size = wire::encode_ext({options.content_type,
                                      bytes(options.key),
                                      {},
                                      *target,
                                      only_as,
                                      own_name,
                                      topic.life,
                                      options.keep_from,
                                      group},
                                     room.ext);
  if (!size) return Error{size.error(), "the content type is not UTF-8"};
  if (!target->empty()) event.flags |= wire::event_for_some;
  if (only_as > 0) event.flags |= wire::event_with_condition;
  event.ext = Bytes{room.ext}.first(*size);
  return std::nullopt;
}

// An event that is refused here does not exist, so its outcome is known.
std::optional<Error> check_quorum(const TopicHandle& topic, const PublishOptions& options) {
  const PeerCommon& peer = *topic.peer;
  const Contract& contract = topic.contract();
  if (peer.disk_outbox.answers(contract, options.receipt)) return std::nullopt;
  const bool refuses = wire::is_decided(contract) && options.on_minority == OnMinority::refuse;
  if (!peer.is_offline || (!refuses && !options.expect))
    return refuses ? topic.receipts->minority() : std::nullopt;
  const bool can_wait = peer.disk_outbox.takes(contract) && !options.expect;
  Error error{Errc::no_quorum,
              "this peer is offline, and " + topic.name + " needs a quorum" +
                  (can_wait ? ": with the receipt 'accepted', the event waits in the outbox" : "")};
  error.needed = topic.replicas / 2 + 1;
  return error;
}

// An event follows those that still wait for their copy into a prefix topic, because it would overtake them.
const std::shared_ptr<TopicHandle>& for_next_event(const std::shared_ptr<TopicHandle>& handle) {
  if (!handle || !handle->gone || !handle->successor) return handle;
  return handle->outbox->last().raw() > handle->copied_upto ? handle : for_next_event(handle->successor);
}

std::optional<Error> check_publishing(const std::shared_ptr<TopicHandle>& handle, std::size_t payload_bytes,
                                      const PublishOptions& options, std::size_t envelope_bytes = 0) {
  if (!handle) return Error{Errc::closed, "this topic handle is empty"};
  PeerCommon& peer = *handle->peer;
  if (handle->gone && !handle->successor)
    return Error{Errc::closed, handle->name + " is closed for publishing"};
  if (handle->name.ends_with('#'))
    return Error{Errc::bad_name, handle->name + " is a prefix topic: publish to a name under it"};
  if (const auto allowed = peer.rights.check(Right::publish, handle->name); !allowed) return allowed.error();
  if (payload_bytes > peer.payload_max + envelope_bytes)
    return too_large("the payload", payload_bytes, peer.payload_max, " (limits.payload_max)");
  if (options.ttl < Duration{0}) return Error{Errc::bad_config, "the time to live must not be negative"};
  if (auto error = not_offered(options, handle->contract(), handle->replicas)) return error;
  if (!options.producer.name.empty())
    if (auto error = check_producer(options, *handle)) return error;
  if (auto error = check_quorum(*handle, options)) return error;
  return peer.disk_outbox.admit(handle->contract(), options.receipt,
                                payload_bytes + wire::event_header_bytes);
}

wire::EventView event_with(const PeerCommon& peer, Bytes payload, const PublishOptions& options) {
  wire::EventView event;
  event.time_us = peer.clock->wall_us();
  if (options.ttl.count() > 0)
    event.expiry_us = event.time_us + static_cast<std::uint64_t>(options.ttl.count());
  event.payload = payload;
  return event;
}

// A peer sends its own events from the cache. One that does not fit would hold up its stream.
std::optional<Error> check_fits_cache(const PeerCommon& peer, std::size_t size) {
  if (size + wire::batch_header_bytes <= peer.cache_bytes_max) return std::nullopt;
  return too_large("the event", size + wire::batch_header_bytes, peer.cache_bytes_max,
                   " (limits.cache_bytes_max; by default a quarter of memory_max)");
}

std::optional<Error> reserve_room(PeerCommon& peer, Outbox& outbox, std::size_t size,
                                  const PublishOptions& options, const PublishWaits& waits) {
  if (auto error = check_fits_cache(peer, size)) return error;
  OutboxHub& hub = *peer.outboxes;
  if (hub.closed()) return Error{Errc::closed, "the peer is closed"};
  const bool reserved = waits.for_room
                            ? waits.for_room(peer, outbox, size, bounded(options.room_within))
                            : (!peer.pace || peer.pace->reserve(peer.clock->now(), 1, size, Duration{0})) &&
                                  outbox.reserve(size);
  if (!reserved) {
    if (hub.closed()) return Error{Errc::closed, "the peer is closed"};
    peer.refused_full.fetch_add(1, std::memory_order_relaxed);
    return Error{Errc::would_block};
  }
  return std::nullopt;
}

Publication publication_of(const std::shared_ptr<TopicHandle>& handle, Seq seq,
                           const PublishOptions& options) {
  PeerCommon& peer = *handle->peer;
  const bool total = wire::is_total(handle->contract().order);
  ReceiptLevel level = options.receipt;
  if (level == ReceiptLevel::by_contract)
    level = total                                                       ? ReceiptLevel::ordered
            : handle->contract().reliability == Reliability::unreliable ? ReceiptLevel::accepted
                                                                        : ReceiptLevel::stored;
  // The name may be a disk topic, in which `accepted` would promise a place in the outbox.
  if (level == ReceiptLevel::accepted && peer.is_offline && handle->opened_blind &&
      peer.disk_outbox.is_enabled() && handle->contract() == Contract{} && !handle->name.starts_with("mqtt/"))
    level = ReceiptLevel::stored;
  std::uint32_t copies = options.copies > 0 ? options.copies : ReceiptBook::stored;
  if (level == ReceiptLevel::all) copies = total ? ReceiptBook::all_ordered : ReceiptBook::all;
  if (level == ReceiptLevel::ordered)
    copies = options.producer.name.empty() ? ReceiptBook::ordered : ReceiptBook::once;
  if (peer.disk_outbox.answers(handle->contract(), level)) copies = ReceiptBook::in_outbox;
  Publication publication = TopicAccess::publication(handle, seq, level, copies);
  if (options.on_receipt) {
    if (level == ReceiptLevel::accepted && copies != ReceiptBook::in_outbox) {
      Receipt receipt;
      receipt.id = publication.id();
      receipt.reached = level;
      peer.delivery->post(
          [callback = options.on_receipt, result = Result<Receipt>{receipt}] { callback(result); });
    } else {
      handle->receipts->when(seq, copies, options.on_receipt);
    }
  }
  return publication;
}

// At a low rate the publishing thread sends the event itself.
Result<Seq, Errc> send_or_queue(TopicHandle& topic, const wire::EventView& event) {
  LoneEvents& lone = LoneEvents::of_this_thread();
  if (!lone.is_lone(event.time_us)) return topic.outbox->add(event);
  const auto seq = topic.outbox->add_lone(event);
  topic.peer->waker->wake_here();
  lone.on_sent(topic.peer->clock->wall_us());
  return seq;
}

Result<Publication> publish(const std::shared_ptr<TopicHandle>& handle, Bytes payload,
                            const PublishOptions& options, const PublishWaits& waits,
                            std::optional<Bytes> target = {}, std::size_t envelope_bytes = 0,
                            const wire::EventView* old = nullptr, std::uint32_t flags = 0) {
  if (auto error = check_publishing(handle, payload.size(), options, envelope_bytes))
    return std::move(*error);
  if (!target && is_compacted(handle->contract()))
    if (auto error = check_compactable(options, *handle)) return std::move(*error);
  Encoded room;
  wire::EventView event = event_with(*handle->peer, payload, options);
  if (old) event = {old->time_us, old->expiry_us, 0, {}, {}, payload};
  event.flags = flags;
  const wire::EventGroup group = group_of(options.producer, options.producer.name.empty() ? 0 : 1);
  if (auto error = encode(*handle, options, room, target, group, event, waits)) return std::move(*error);
  const std::size_t size = wire::BatchBuilder::event_bytes(event);
  if (auto error = reserve_room(*handle->peer, *handle->outbox, size, options, waits))
    return std::move(*error);
  // An event loop publishes a window of events after each commit, and the wait between looks like a low rate.
  // A caller that cannot wait for the loop may be the loop itself.
  const bool is_queued =
      old || !waits.for_call || (!waits.for_room && wire::is_total(handle->contract().order));
  if (options.wait_for_slow) handle->outbox->pace();
  const auto seq = is_queued ? handle->outbox->add(event) : send_or_queue(*handle, event);
  if (!seq) {
    handle->peer->outboxes->release(size);
    return Error{seq.error(), handle->name + " is closed for publishing"};
  }
  if (wire::Target chosen; options.to.kind() == Target::Kind::any &&
                           wire::parse_target(wire::target_of(event), chosen) && chosen.count() > 0)
    handle->receipts->note_recipient(*seq, chosen.key(0));
  return publication_of(handle, *seq, options);
}

Result<std::unique_ptr<PendingBatch>> encode_events(const std::shared_ptr<TopicHandle>& handle,
                                                    std::span<const BatchEvent> events,
                                                    const PublishOptions& options, bool is_group) {
  auto batch = std::make_unique<PendingBatch>(handle, options.room_within, events.size(), is_group);
  PublishOptions own{.to = options.to, .producer = options.producer};
  wire::EventGroup group = group_of(options.producer, is_group ? events.size() : 0);
  Encoded room;
  for (const BatchEvent& event : events) {
    own.attributes = event.attributes.empty() ? options.attributes : event.attributes;
    own.key = event.key.empty() ? options.key : event.key;
    own.content_type = event.content_type.empty() ? options.content_type : event.content_type;
    if (&event == &events.back()) own.keep_from = options.keep_from;
    if (is_compacted(handle->contract()))
      if (auto error = check_compactable(own, *handle)) return std::move(*error);
    wire::EventView view = event_with(*handle->peer, event.payload, options);
    if (auto error = encode(*handle, own, room, Bytes{}, std::exchange(group, {}), view))
      return std::move(*error);
    batch->add(view);
  }
  if (auto error = check_fits_cache(*handle->peer, batch->size())) return std::move(*error);
  return batch;
}

// What fits into one batch on the wire needs no group, so replicas of older releases can commit it.
Result<std::unique_ptr<PendingBatch>> encode_batch(const std::shared_ptr<TopicHandle>& handle,
                                                   std::span<const BatchEvent> events,
                                                   const PublishOptions& options) {
  constexpr std::size_t overhead_max = std::size_t{32} << 10;  // what a frame has beyond the payload limit
  std::size_t largest = 0, total = 0;
  for (const BatchEvent& event : events) {
    largest = std::max(largest, event.payload.size());
    total += event.payload.size();
  }
  if (auto error = check_publishing(handle, largest, options)) return std::move(*error);
  if (!wire::is_total(handle->contract().order) || options.expect ||
      options.to.kind() != Target::Kind::everyone)
    return Error{Errc::not_allowed,
                 "publish_all needs a topic with total order, and takes no expect and no target"};
  if (events.empty() || events.size() > wire::group_events_max)
    return Error{events.empty() ? Errc::not_allowed : Errc::too_large, "publish_all takes 1 to 65536 events"};

  if (options.wait_for_slow) handle->outbox->pace();
  const PeerCommon& peer = *handle->peer;
  if (options.producer.name.empty() && events.size() <= wire::batch_events_max && total <= peer.payload_max) {
    auto batch = encode_events(handle, events, options, false);
    if (!batch || (*batch)->size() <= peer.payload_max + overhead_max) return batch;
  }
  if (peer.has_older_replicas)
    return Error{
        Errc::too_large,
        "while a storage node runs a release before 0.3.0, publish_all takes at most 256 events, which "
        "together are as large as one payload"};
  return encode_events(handle, events, options, true);
}

Result<Publication> audited(const std::shared_ptr<TopicHandle>& handle, Result<Publication> result) {
  if (!result && handle) handle->peer->refusals.add(handle->name, result.error());
  return result;
}

Result<Publication> batch_outcome(const PendingBatch& batch, const Result<Seq>& last,
                                  const PublishOptions& options) {
  if (!last) return audited(batch.topic(), last.error());
  return publication_of(batch.topic(), *last, options);
}

// Waits until the condition holds or the time is over. The caller finds out which.
ApiCall<void> condition_call(PeerCommon& peer, std::function<bool()> condition, Duration within) {
  co_await peer.engine->calls().until(std::move(condition), deadline_after(peer, within));
  co_return {};
}

}  // namespace

wire::ProducerMark producer_mark(const ProducerSequence& producer) {
  if (producer.name.empty()) return {};
  const Digest digest = fast_crypto().hash(personal("boato/1 producer"), std::array{bytes(producer.name)});
  return {get_be<std::uint64_t>(view(digest).data()) | 1, producer.epoch, producer.sequence};
}

std::string_view Publication::topic() const { return topic_ ? std::string_view{topic_->name} : ""; }

Result<Receipt> TopicAccess::receipt(const Publication& publication) {
  if (!publication.topic_) return Error{Errc::closed, "this publication is empty"};
  if (publication.level_ == ReceiptLevel::accepted && publication.copies_ != ReceiptBook::in_outbox) {
    Receipt receipt;
    receipt.id = publication.id_;
    receipt.reached = ReceiptLevel::accepted;
    return receipt;
  }
  Result<Receipt> ordered =
      publication.topic_->receipts->receipt(Seq{publication.id_.seq}, publication.copies_);
  return ordered && publication.verdicts_ ? publication.verdicts_->verdict(*ordered) : ordered;
}

ChangeSignal* TopicAccess::awaited_by(const Publication& p) {
  if (!p.topic_ || (p.level_ == ReceiptLevel::accepted && p.copies_ != ReceiptBook::in_outbox))
    return nullptr;
  ReceiptBook& receipts = *p.topic_->receipts;
  const Seq seq{p.id_.seq};
  if (!receipts.answered(seq, p.copies_)) return &receipts.changes();
  if (!p.verdicts_ || p.verdicts_->answered(seq.raw()) || !receipts.receipt(seq, p.copies_)) return nullptr;
  return &p.verdicts_->changes();
}

void TopicAccess::on_outcome(const Publication& p, std::function<void(const Result<Receipt>&)> done) {
  if (!awaited_by(p)) return done(receipt(p));
  const auto judged = [verdicts = p.verdicts_, callback = std::move(done)](const Result<Receipt>& ordered) {
    if (ordered && verdicts)
      verdicts->when(*ordered, callback);
    else
      callback(ordered);
  };
  p.topic_->receipts->when(Seq{p.id_.seq}, p.copies_, judged, true);
}

void Publication::wait_async(Duration within, Completion<Receipt> done) const {
  if (!topic_ || !done) return complete_at_once(done, TopicAccess::receipt(*this));
  const auto answered = [self = *this] { return TopicAccess::awaited_by(self) == nullptr; };
  start_call<void>(*topic_->peer, condition_call(*topic_->peer, answered, within),
                   [self = *this, callback = std::move(done)](const Result<void>& waited) {
                     Result<Receipt> receipt = TopicAccess::receipt(self);
                     if (!waited && !receipt && receipt.error().code == Errc::timeout)
                       receipt = waited.error();
                     callback(std::move(receipt));
                   });
}

Result<Publication> TopicAccess::put(const std::shared_ptr<TopicHandle>& queue, Bytes payload,
                                     const PublishOptions& options, const PublishWaits& waits,
                                     std::size_t envelope_bytes, std::shared_ptr<VerdictBook> verdicts) {
  Result<Publication> publication = boato::publish(queue, payload, options, waits, {}, envelope_bytes);
  if (publication) publication->verdicts_ = std::move(verdicts);
  return publication;
}

Result<Publication> TopicAccess::publish(const Topic& topic, Bytes payload, const PublishOptions& options,
                                         const PublishWaits& waits) {
  if (topic.partitions() == 0)
    return audited(topic.handle_, boato::publish(for_next_event(topic.handle_), payload, options, waits));
  const PartitionRouter::Part part = topic.router_->route(options.key, options);
  if (!part) return part.error();
  return audited(*part, boato::publish(for_next_event(*part), payload, options, waits));
}

Result<Publication> TopicAccess::publish_for_key(const Topic& topic, Bytes payload,
                                                 const PublishOptions& options) {
  return boato::publish(for_next_event(topic.handle_), payload, options, {}, {}, 0, nullptr,
                        options.expect ? std::uint32_t{wire::event_expects_key} : 0);
}

Result<Publication> TopicAccess::publish_to(const Topic& topic, Bytes payload, const PublishOptions& options,
                                            Bytes target, const PublishWaits& waits,
                                            std::size_t envelope_bytes) {
  return boato::publish(for_next_event(topic.handle_), payload, options, waits, target, envelope_bytes);
}

bool Topic::deduplicates() const { return handle_ && !handle_->peer->has_older_replicas; }

Result<Publication> TopicAccess::republish(const Topic& topic, const wire::EventView& old,
                                           const PublishOptions& options, Bytes target,
                                           const PublishWaits& waits) {
  return boato::publish(for_next_event(topic.handle_), old.payload, options, waits, target, 0, &old);
}

std::optional<Result<Publication>> begin_batch(const Topic& topic, std::span<const BatchEvent> events,
                                               const PublishOptions& options,
                                               std::unique_ptr<PendingBatch>& waiting) {
  const PartitionRouter::Part part = topic.partitions() > 0
                                         ? TopicAccess::router(topic)->route(events, options)
                                         : TopicAccess::handle(topic);
  if (!part) return part.error();
  const std::shared_ptr<TopicHandle>& handle = for_next_event(*part);
  auto batch = encode_batch(handle, events, options);
  if (!batch) return audited(handle, batch.error());
  if (const auto last = (*batch)->try_publish(handle->peer->clock->now()))
    return batch_outcome(**batch, *last, options);
  waiting = std::move(*batch);
  return std::nullopt;
}

ApiCall<Publication> finish_batch(std::unique_ptr<PendingBatch> batch, PublishOptions options) {
  Engine& engine = *batch->topic()->peer->engine;
  std::optional<Result<Seq>> last;
  const auto ended = [&] { return (last = batch->try_publish(engine.now())).has_value(); };
  while (!last) co_await engine.calls().until(ended, batch->next_deadline(engine.now()));
  co_return batch_outcome(*batch, *last, options);
}

void Topic::publish_all_async(std::span<const BatchEvent> events, const PublishOptions& options,
                              Completion<Publication> done) {
  std::unique_ptr<PendingBatch> waiting;
  if (auto result = begin_batch(*this, events, options, waiting))
    return complete_at_once(done, std::move(*result));
  waiting->copy_payloads();
  start_call(*handle_->peer, finish_batch(std::move(waiting), options), std::move(done));
}

const std::string& Topic::name() const {
  static const std::string none;
  if (router_) return router_->name();
  return handle_ ? handle_->name : none;
}

std::uint32_t Topic::partitions() const { return router_ ? router_->count() : 0; }

const Contract& Topic::contract() const {
  static const Contract none;
  return handle_ ? current(handle_)->contract() : none;
}

}  // namespace boato
