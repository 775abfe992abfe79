// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/publish_pump.hpp"

#include "overlay/peer_core.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

namespace boato {
namespace {

// These limits apply to all outboxes together in one loop iteration. The core learns the backlog of its links
// only between iterations, so a larger budget would overrun them. They allow as many full batches as the core
// hashes at once.
constexpr std::size_t pump_batches_max = 32;
constexpr std::size_t pump_bytes_max = std::size_t{768} << 10;
constexpr Duration previews_signed_within = std::chrono::milliseconds{10};

}  // namespace

bool PublishPump::pump(Time now) {
  for (const auto& [tag, seq] : std::exchange(retries_, {})) {
    const TopicHandle* handle = handles_.find(tag);
    if (!handle || !retry(*handle, seq))
      drops_.add(DropReason::undeliverable, handle ? handle->name : "", common_.id, 1);
  }
  common_.outboxes->take_marked(active_outboxes_);
  // New events go first, unless they have done so for a whole period.
  if (sign_at_ <= (active_outboxes_.empty() ? now : now - previews_signed_within) ||
      common_.outboxes->closed())
    sign_previewed(now);
  if (active_outboxes_.empty()) return false;
  // Round robin: an outbox that still has events goes behind the ones that got no turn.
  Budget budget{pump_batches_max, pump_bytes_max};
  std::size_t visited = 0;
  for (; visited < active_outboxes_.size() && !budget.spent(); ++visited) {
    std::shared_ptr<Outbox>& outbox = active_outboxes_[visited];
    const TopicTag tag = outbox->topic();
    // An outbox under backpressure stays active. The pump checks it again after the next network flush.
    const bool paced = outbox->is_paced(next(core_.last_published(tag)));
    const bool has_room = core_.has_room(tag) || (outbox->holds_little() && core_.has_room(tag, true));
    if ((!has_room || (paced && !pacer_.has_room(tag))) && handles_.find(tag)) continue;
    outbox->set_divisible(core_.divides(tag));
    if (preview(now, outbox) || take_batches(*outbox, budget)) outbox.reset();
    publish_batches(now, tag, paced);
  }
  std::rotate(active_outboxes_.begin(), active_outboxes_.begin() + static_cast<std::ptrdiff_t>(visited),
              active_outboxes_.end());
  std::erase(active_outboxes_, nullptr);
  common_.outboxes->refill(common_.home->slabs());
  return budget.spent();
}

// A receiver's rate limit would count a previewed event twice. Such an event also keeps its room in the
// outbox.
bool PublishPump::preview(Time now, const std::shared_ptr<Outbox>& outbox) {
  const TopicHandle* handle = handles_.find(outbox->topic());
  if (!handle || handle->contract().reliability != Reliability::unreliable ||
      wire::is_unsigned(handle->contract()) || common_.pace || common_.outboxes->much_waits())
    return false;
  // A local subscriber would have to wait for the batch.
  const Roster* roster = core_.roster(handle->tag);
  const MemberRecord* own = roster ? roster->find(common_.id) : nullptr;
  if (!own || own->subscribes() || !outbox->preview([&](Bytes events, Seq first) {
        return core_.preview(now, handle->tag, events, first);
      }))
    return false;
  previewed_.insert(outbox);
  sign_at_ = std::min(sign_at_, now + previews_signed_within);
  return true;
}

void PublishPump::sign_previewed(Time now) {
  sign_at_ = never;
  for (const auto& outbox : std::exchange(previewed_, {})) {
    // Only the oldest batch can have had previews.
    Outbox::Batch batch;
    if (!outbox->has_previews() || !outbox->take(batch, common_.home->slabs())) continue;
    batches_.push_back(std::move(batch));
    publish_batches(now, outbox->topic(), false);
  }
}

bool PublishPump::take_batches(Outbox& outbox, Budget& budget) {
  while (!budget.spent()) {
    Outbox::Batch batch;
    if (!outbox.take(batch, common_.home->slabs())) return true;
    --budget.batches;
    budget.bytes -= std::min<std::size_t>(budget.bytes, batch.builder.size());
    batches_.push_back(std::move(batch));
  }
  return false;
}

void PublishPump::publish_batches(Time now, TopicTag tag, bool paced) {
  const TopicHandle* handle = handles_.find(tag);
  if (!core_.divides(tag) && !(handle && wire::is_unsigned(handle->contract()))) {
    for (Outbox::Batch& batch : batches_)
      if (!batch.builder.is_signed()) unhashed_.push_back(&batch.builder);
    core_.hash(unhashed_);
    unhashed_.clear();
  }
  const bool reliable = handle && handle->contract().reliability != Reliability::unreliable;
  const bool total = handle && wire::is_total(handle->contract().order);
  for (Outbox::Batch& batch : batches_) {
    const std::uint16_t count = batch.count;
    const Seq last{batch.first.raw() + count - 1};
    const bool is_awaited = reliable && handle->replicas == 0 && handle->receipts->expects_wait(batch.first);
    if (is_awaited) core_.await_receipts(now, tag, last);
    // Members delay a receipt for which nobody waits, so its time would say nothing about them.
    if (is_awaited || (reliable && handle->replicas > 0))
      (total ? common_.timings.ordered : common_.timings.stored).on_sent(now, tag, last, count);
    const bool published = core_.publish(now, tag, batch.builder, batch.first);
    common_.outboxes->release(batch.reserved);
    if (published && paced) pacer_.on_published(now, tag, last, batch.reserved);
    if (published) continue;
    drops_.add(DropReason::topic_closed, handle ? std::string_view{handle->name} : std::string_view{},
               common_.id, count);
    log_.line(now, LinkId{}, "topic.conflict",
              {.level = "warn", .reason = "events were dropped because their topic is closed", .n = count});
  }
  batches_.clear();
}

void PublishPump::schedule_retry(TopicTag tag, Seq seq) {
  retries_.emplace_back(tag, seq);
  common_.waker->wake();
}

// The retry is a new event, because the next member may already have been told to skip the original.
// A publisher that waits for the original's receipt gets the receipt of the retry.
bool PublishPump::retry(const TopicHandle& handle, Seq seq) {
  const EventRef cached = core_.held(handle.tag, {common_.id, common_.incarnation}, {seq, seq});
  const auto batch = cached ? wire::parse_batch(cached.bytes(), wire::payload_bytes_limit) : Errc::no_such;
  if (!batch || seq < batch->first || seq > batch->last()) return false;
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  for (Seq at = batch->first; cursor.next(event) && at < seq; at = next(at)) {
  }

  wire::EventExt ext;
  wire::Target target;
  if (!wire::decode_ext(event.ext, ext) || !wire::parse_target(ext.target, target) || target.count() < 2)
    return false;
  std::array<PeerId, wire::target_keys_max> candidates;
  const std::size_t remaining = target.count() - 1;
  for (std::size_t i = 0; i < remaining; ++i) candidates[i] = target.key(i + 1);
  std::array<std::byte, wire::target_bytes_max> target_buffer;
  std::array<std::byte, 2048> ext_buffer;
  ext.target = wire::encode_target(std::span{candidates}.first(remaining), target_buffer);
  const auto size = wire::encode_ext(ext, ext_buffer);
  if (!size) return false;
  event.ext = Bytes{ext_buffer}.first(*size);

  common_.outboxes->take_room(wire::BatchBuilder::event_bytes(event));
  handle.receipts->follow(seq, handle.outbox->add_again(event), candidates.front());
  return true;
}

void PublishPump::on_acknowledged(const TakenNotice& notice) {
  if (notice.stored() || notice.replicas == 0)
    common_.timings.stored.on_receipt(common_.clock->now(), notice.topic, notice.last);
  if (const TopicHandle* handle = handles_.find(notice.topic)) handle->receipts->on_taken(notice);
}

void PublishPump::on_ordered(const OrderedNotice& notice) {
  const TopicHandle* handle = handles_.find(notice.topic);
  if (!handle) return;
  common_.timings.ordered.on_receipt(common_.clock->now(), notice.topic, notice.last);
  handle->receipts->on_ordered(notice);
  if (notice.refused)
    common_.refusals.add(handle->name, Error{Errc::expect_failed, "the topic is at sequence number " +
                                                                      std::to_string(notice.number - 1)});
}

void PublishPump::stop_waiting(const TopicNotice& notice, Error why) {
  if (const TopicHandle* handle = handles_.find(notice.topic))
    handle->receipts->stop_waiting(Seq{notice.number}, std::move(why));
}

void PublishPump::on_quorum_change(const TopicNotice& notice) {
  const TopicHandle* handle = handles_.find(notice.topic);
  if (!handle) return;
  std::optional<Error> error;
  if (notice.kind == TopicNotice::Kind::no_quorum) {
    error.emplace(Errc::no_quorum, notice.text);
    error->reachable = static_cast<std::uint32_t>(notice.number);
    error->needed = handle->replicas / 2 + 1;
    error->since = WallTime{Duration{static_cast<Duration::rep>(common_.clock->wall_us())}};
  }
  handle->receipts->set_minority(std::move(error));
}

}  // namespace boato
