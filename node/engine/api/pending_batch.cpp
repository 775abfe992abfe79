// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/pending_batch.hpp"

#include "node/engine/api/calls.hpp"

namespace boato {

PendingBatch::PendingBatch(std::shared_ptr<TopicHandle> topic, Duration within, std::size_t events,
                           bool is_group)
    : topic_{std::move(topic)}, within_{bounded(within)}, is_group_{is_group} {
  events_.reserve(events);
  kept_.reserve(2 * events);
}

PendingBatch::~PendingBatch() {
  if (reserved_) topic_->peer->outboxes->release(size_);
}

void PendingBatch::add(const wire::EventView& event) {
  wire::EventView& added = events_.emplace_back(event);
  added.ext = keep(event.ext);
  added.attributes = keep(event.attributes);
  size_ += wire::BatchBuilder::event_bytes(added);
}

void PendingBatch::copy_payloads() {
  std::vector<std::byte>& payloads = kept_.emplace_back();
  payloads.reserve(size_);  // so the views stay valid while it grows
  for (wire::EventView& event : events_) {
    payloads.insert(payloads.end(), event.payload.begin(), event.payload.end());
    event.payload = Bytes{payloads}.last(event.payload.size());
  }
}

std::optional<Result<Seq>> PendingBatch::try_publish(Time now) {
  if (!reserved_) {
    const auto room = try_reserve(now);
    if (!room) return std::nullopt;
    if (!*room) return room->error();
    reserved_ = true;
    deadline_ = now + within_;
  }
  if (is_group_) return hand_over(topic_->outbox->add_group(events_));
  return try_add_within_one_run(now);
}

Result<Seq> PendingBatch::hand_over(const Result<Seq, Errc>& added) {
  if (!added) return Error{Errc::closed, topic_->name + " is closed for publishing"};
  reserved_ = false;
  return *added;
}

std::optional<Result<void>> PendingBatch::try_reserve(Time now) {
  PeerCommon& peer = *topic_->peer;
  const auto refuse = [&] {
    peer.refused_full.fetch_add(1, std::memory_order_relaxed);
    return Error{Errc::would_block};
  };
  if (peer.outboxes->closed()) return peer_closed_error();
  if (!turn_) {
    const auto delay = peer.pace ? peer.pace->reserve(now, events_.size(), size_, within_) : Duration{0};
    if (!delay) return refuse();
    turn_ = now + *delay;
    deadline_ = *turn_ + within_;
  }
  if (now >= *turn_ && topic_->outbox->reserve(size_)) return Result<void>{};
  if (now < deadline_) return std::nullopt;
  return refuse();
}

// A leader numbers whole batches, unless they reach beyond the longest run. So the batch waits until few
// enough of this peer's events before it lack a number.
std::optional<Result<Seq>> PendingBatch::try_add_within_one_run(Time now) {
  constexpr std::uint64_t run_events = SequencerConfig{}.run_events;
  for (;;
       awaited_ = std::max(Seq{topic_->outbox->last().raw() - run_events / 2}, topic_->outbox->group_end())) {
    const bool waited = awaited_ > Seq{};
    if (waited) {
      if (now < deadline_ && !topic_->receipts->answered(awaited_, ReceiptBook::ordered)) return std::nullopt;
      const auto receipt = topic_->receipts->receipt(awaited_, ReceiptBook::ordered);
      if (!receipt && receipt.error().code == Errc::timeout) return Error{Errc::would_block};
      if (!receipt && receipt.error().code != Errc::expect_failed) return receipt.error();
    }
    const auto last = topic_->outbox->add_batch(events_, Seq{awaited_.raw() + run_events});
    if (last || last.error() == Errc::closed) return hand_over(last);
    if (waited && now >= deadline_) return Error{Errc::would_block};
  }
}

}  // namespace boato
