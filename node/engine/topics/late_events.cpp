// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/late_events.hpp"

#include "overlay/membership/topic_record.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/origin.hpp"

#include <array>
#include <utility>

namespace boato {
namespace {

// Empty: the event is malformed. An implicit topic has no causes, so the extension has room for the name.
std::optional<Seq> add_copy(const TopicHandle& to, wire::EventView event, const EventId& origin) {
  wire::EventExt ext;
  std::array<std::byte, wire::ext_bytes_max> ext_room;
  if (!wire::decode_ext(event.ext, ext)) return std::nullopt;
  ext.topic = to.name;
  ext.topic_life = to.life;
  const auto ext_size = wire::encode_ext(ext, ext_room);
  if (!ext_size) return std::nullopt;
  const std::vector<std::byte> attributes = wire::with_origin(event.attributes, origin);
  event.ext = Bytes{ext_room}.first(*ext_size);
  event.attributes = attributes;
  event.flags |= wire::event_with_topic;
  to.peer->outboxes->take_room(wire::BatchBuilder::event_bytes(event));
  return to.outbox->add_again(event);
}

}  // namespace

void LateEvents::begin(const std::shared_ptr<TopicHandle>& implicit, std::shared_ptr<TopicHandle> successor,
                       const TopicRecord& prefix) {
  const Seq unanswered = implicit->receipts->hand_over();
  copy_published(moves_[implicit->tag] = {implicit->tag, implicit->receipts, std::move(successor),
                                          prefix.created_us, unanswered, Seq{1}, implicit->outbox, implicit});
}

void LateEvents::advance() {
  for (auto at = moves_.begin(); at != moves_.end();) {
    Move& move = at->second;
    const TopicHandle* from = handles_.find(move.from);
    if (!from || from->receipts != move.receipts || move.to->gone || !handles_.find(move.to->tag)) {
      move.receipts->take_back();
      if (const auto publisher = move.publisher.lock()) publisher->copied_upto = UINT64_MAX;
      at = moves_.erase(at);
      continue;
    }
    copy_published(move);
    if (move.pin &&
        (move.last_copy == Seq{} || move.to->receipts->answered(move.last_copy, ReceiptBook::stored)))
      move.pin.reset();
    ++at;
  }
}

void LateEvents::copy_published(Move& move) {
  const Seq last = core_.last_published(move.from);
  const StreamKey own{core_.self().id, core_.self().incarnation};
  while (move.next <= last) {
    const EventRef held = core_.held(move.from, own, {move.next, last});
    if (!held) break;
    copy_batch(move, wire::view_of(held.bytes()));
  }
  move.next = next(last);
  if (const auto publisher = move.publisher.lock()) publisher->copied_upto = last.raw();
}

void LateEvents::copy_batch(Move& move, const wire::BatchView& batch) {
  wire::EventCursor events{batch.events};
  Seq seq = batch.first;
  for (wire::EventView event; events.next(event); seq = next(seq)) {
    if (seq < move.next || (seq < move.unanswered && event.time_us < move.declared_us)) continue;
    const auto copy = add_copy(*move.to, event, {batch.publisher, batch.incarnation.raw(), seq.raw()});
    if (!copy || seq < move.unanswered) continue;
    move.last_copy = *copy;
    if (const TopicHandle* from = handles_.find(move.from)) move.pin = from->outbox;
    const auto pass_on = [receipts = move.receipts, seq](const Result<Receipt>& receipt) {
      if (receipt) receipts->on_copy_taken(seq, receipt->stored_by);
    };
    move.to->receipts->when(*copy, ReceiptBook::stored, pass_on, true);
  }
  move.next = next(batch.last());
}

}  // namespace boato
