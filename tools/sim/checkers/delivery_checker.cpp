// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/delivery_checker.hpp"

#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <optional>

namespace boato::sim {
namespace {

template <class Message>
std::optional<TopicTag> read_envelope_topic(wire::Cursor& in, std::uint32_t fields) {
  Message message;
  return wire::read(in, fields, message) ? std::optional{message.topic} : std::nullopt;
}

}  // namespace

void DeliveryChecker::on_frame(const SimPeer& peer, const Frame& frame) {
  if (!frame.body && !frame.whole) return;
  wire::Cursor in{frame.bytes};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) return;
  std::optional<TopicTag> topic;
  if (kind == wire::Kind::cast) topic = read_envelope_topic<wire::Cast>(in, fields);
  if (kind == wire::Kind::cast_to) topic = read_envelope_topic<wire::CastTo>(in, fields);
  if (kind == wire::Kind::repair) topic = read_envelope_topic<wire::Repair>(in, fields);
  if (topic) ghost_.received(peer.index(), *topic, frame.whole ? in.rest() : frame.body.bytes());
}

Ghost::Heard DeliveryChecker::on_delivery(const SimPeer& peer, const Delivery& delivery) {
  return ghost_.delivered(cluster_.now(), peer.index(), delivery,
                          [&peer](const wire::EventView& event) { return peer.core().is_for_us(event); });
}

void DeliveryChecker::on_gap(const SimPeer& peer, const GapNotice& gap) {
  ghost_.gap(cluster_.now(), peer.index(), gap);
}

void DeliveryChecker::on_notice(const SimPeer& peer, const TopicNotice& notice) {
  const Time now = cluster_.now();
  switch (notice.kind) {
    case TopicNotice::Kind::opened:
      if (const SimTopic* topic = cluster_.topics.find(notice.topic))
        return ghost_.opened(now, peer.index(), topic->ghost_index);
      return reporter_.violation("pattern", peer.index(), "opened a topic that was never created");
    case TopicNotice::Kind::ready: return ghost_.ready(now, peer.index(), notice.topic);
    case TopicNotice::Kind::live: return ghost_.ready(now, peer.index(), notice.topic, notice.reader);
    case TopicNotice::Kind::absent: {
      const Duration age{static_cast<Duration::rep>(peer.self().wall_us(peer.now()) - notice.number)};
      const bool is_for_all = notice.peer != PeerId{} && notice.reader == ReaderId{};
      // A monotonic clock may be 1 % slow.
      return ghost_.period(now, peer.index(), notice.topic, now - age - age / 99,
                           is_for_all ? std::nullopt : std::optional{notice.reader});
    }
    case TopicNotice::Kind::fenced:
      if (const SimTopic* topic = cluster_.topics.find(notice.topic))
        ghost_.closed(now, peer.index(), topic->ghost_index, notice.reader);
      return;
    case TopicNotice::Kind::renumbered:
      ghost_.period(now, peer.index(), notice.topic, Time{});  // It says that earlier events may be missing.
      // The notice names a peer if an older creation record has replaced the one that this peer followed.
      if (notice.peer == PeerId{}) return;
      ghost_.refounded(notice.topic);
      return ghost_.overruled(peer.index(), notice.topic);
    default: return;
  }
}

// The total order of a topic restarts when the last of its disks is wiped.
void DeliveryChecker::on_disk_wiped() {
  for (const SimTopic& topic : cluster_.topics)
    if (cluster_.replicas.all_disks_wiped(topic)) ghost_.refounded(topic.tag);
}

}  // namespace boato::sim
