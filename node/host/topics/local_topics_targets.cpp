// SPDX-License-Identifier: Apache-2.0
// Events that are for some members only: what of them is for this peer, and those that are for one of several
// and that the first did not take.
#include "node/host/topics/local_topics.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

#include <array>

namespace boato {

SharedBatch* LocalTopics::lend(const EventRef& bytes, const Topic& topic, std::uint8_t hops) {
  SharedBatch* batch = common_.home->lend(bytes, topic.name, hops);
  if (batch->named) mark_former(*batch);
  if (!batch->aimed) return batch;
  batch->elsewhere.resize(batch->events.size());
  for (std::uint32_t i = 0; i < batch->events.size(); ++i)
    batch->elsewhere[i] = !core_.is_for_us(batch->view(i));
  return batch;
}

void LocalTopics::publish_untaken() {
  for (const auto& [tag, seq] : std::exchange(untaken_, {}))
    if (Topic* topic = find(tag); topic && topic->handle) publish_again(*topic, seq);
}

// As a new event, since the next member may have been told that the old one is not for it. Whoever waits for
// the old one's receipt gets the new one's.
void LocalTopics::publish_again(Topic& topic, Seq seq) {
  const EventRef held = core_.held(topic.tag, {common_.id, common_.incarnation}, {seq, seq});
  const auto batch = held ? wire::parse_batch(held.bytes(), wire::payload_bytes_limit) : Errc::no_such;
  const auto lost = [&] { drops_.add(DropReason::undeliverable, *topic.name, common_.id, 1); };
  if (!batch || seq < batch->first || seq > batch->last()) return lost();
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  for (Seq at = batch->first; cursor.next(event) && at < seq; at = next(at)) {
  }
  wire::EventExt ext;
  wire::Target target;
  if (!wire::decode_ext(event.ext, ext) || !wire::parse_target(ext.target, target) || target.count() < 2)
    return lost();
  std::array<PeerId, wire::target_keys_max> keys;
  const std::size_t left = target.count() - 1;
  for (std::size_t i = 0; i < left; ++i) keys[i] = target.key(i + 1);
  std::array<std::byte, wire::target_bytes_max> target_room;
  std::array<std::byte, 2048> ext_room;
  ext.target = wire::encode_target(std::span{keys}.first(left), target_room);
  const auto size = wire::encode_ext(ext, ext_room);
  if (!size) return lost();
  event.ext = Bytes{ext_room}.first(*size);
  common_.outboxes->take_room(wire::BatchBuilder::event_bytes(event));
  topic.handle->receipts->follow(seq, topic.handle->outbox->add_again(event));
}

}  // namespace boato
