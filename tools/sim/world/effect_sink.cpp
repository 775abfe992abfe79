// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/effect_sink.hpp"

#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/codec.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "tools/sim/cluster/delivered_events.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace boato::sim {
namespace {

// The first entry of a message about missing events.
template <class Message>
std::string streams_text(Bytes envelope) {
  Message message;
  HaveEntry entry;
  if (!wire::decode(envelope, message) || !HaveReader{message.streams}.next(entry)) return {};
  return " stream " + std::to_string(entry.tag.raw() % 1000) + " " +
         (entry.runs.empty() ? std::to_string(entry.upto.raw())
                             : range_text(entry.runs[0].first, entry.runs[0].last));
}

std::uint64_t hash_sent_frame(Bytes envelope, std::size_t body_bytes) {
  std::uint64_t hash = envelope.size() << 32 | body_bytes;
  for (std::size_t i = 0; i < envelope.size(); i += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, envelope.data() + i, std::min<std::size_t>(8, envelope.size() - i));
    hash = (hash ^ word) * 0x9e3779b97f4a7c15ULL;
    hash ^= hash >> 32;
  }
  return hash;
}

}  // namespace

void EffectSink::hash(Effect effect, std::uint64_t a, std::uint64_t b) {
  cluster_.trace.mix(static_cast<std::uint64_t>(cluster_.now().time_since_epoch().count()),
                     static_cast<std::uint64_t>(effect) << 32 | peer_.index());
  cluster_.trace.mix(a, b);
}

std::string EffectSink::link_text(LinkId link) const {
  return std::to_string(cluster_.network.other_end(peer_.index(), link)) + " link " +
         std::to_string(link.raw());
}

std::string EffectSink::topic_text(TopicTag tag) const {
  const SimTopic* topic = cluster_.topics.find(tag);
  return std::to_string(topic ? topic->index : cluster_.topics.size());
}

void EffectSink::on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) {
  hash(Effect::send, std::uint64_t{link.raw()} << 8 | static_cast<std::uint64_t>(flow),
       hash_sent_frame(envelope, body.size()));
  if (cluster_.trace.logs()) log_send(link, envelope, body.size());
  if (!body.empty()) to_.monitors.first_hops().on_send(peer_.index(), link, envelope);
  Transport& transport = cluster_.network.transport();
  if (transport.holds(peer_.index(), link))
    transport.send(cluster_.now(), peer_.index(), link, flow, envelope, std::move(body));
}

void EffectSink::log_send(LinkId link, Bytes envelope, std::size_t body_bytes) const {
  wire::Cursor in{envelope};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  const std::string name = wire::open_frame(in, kind, fields) ? std::string{name_of(kind)} : "malformed";
  log("send " + name + " to " + link_text(link) + " " + std::to_string(envelope.size()) + "+" +
      std::to_string(body_bytes) + " B" + streams_text<wire::Pull>(envelope) +
      streams_text<wire::HaveNot>(envelope) + streams_text<wire::Expired>(envelope));
}

void EffectSink::on_deliver(const Delivery& delivery) {
  hash(Effect::deliver, delivery.topic.raw(),
       std::uint64_t{delivery.index} << 32 | std::uint64_t{delivery.count} << 8 | delivery.hops);
  const std::optional<Ghost::Heard> heard = to_.checkers.on_delivery(peer_, delivery);
  if (!heard) return;
  if (heard->first) to_.triggers.on_first_delivery(peer_);
  if (delivery.reader == ReaderId{}) {
    to_.monitors.on_delivery(peer_, delivery, *heard);
  } else {
    const auto [stream, range] = events_of(delivery);
    cluster_.readers.on_events(peer_.index(), delivery.reader, stream, range, delivery.number);
  }
  if (cluster_.trace.logs()) log_delivery(delivery);
}

void EffectSink::log_delivery(const Delivery& delivery) const {
  const auto [stream, range] = events_of(delivery);
  log("deliver " + range_text(range.first, range.last) + " of " +
      std::to_string(cluster_.peers.index_of(stream.publisher)) + " in topic " + topic_text(delivery.topic) +
      " after " + std::to_string(delivery.hops) + " hops" +
      (delivery.reader == ReaderId{} ? "" : ", reader " + std::to_string(delivery.reader.raw())));
}

void EffectSink::on_gap(const GapNotice& gap) {
  hash(Effect::gap, gap.first.raw(), gap.last.raw());
  if (!to_.checkers.on_gap(peer_, gap)) return;
  if (gap.reader != ReaderId{})
    cluster_.readers.on_events(peer_.index(), gap.reader, {gap.publisher, gap.incarnation},
                               {gap.first, gap.last}, 0);
  if (cluster_.trace.logs())
    log("gap " + range_text(gap.first, gap.last) + " of " +
        std::to_string(cluster_.peers.index_of(gap.publisher)) + " in topic " + topic_text(gap.topic) +
        " for reason " + std::to_string(static_cast<int>(gap.reason)));
}

void EffectSink::on_notice(const TopicNotice& notice) {
  hash(Effect::notice, notice.topic.raw(), static_cast<std::uint64_t>(notice.kind));
  to_.checkers.on_notice(peer_, notice);
  to_.publishers.on_notice(peer_.index(), notice);
  cluster_.readers.on_notice(peer_.index(), notice);
  if (notice.kind == TopicNotice::Kind::ready) to_.monitors.failures().on_ready(peer_);
  if (cluster_.trace.logs())
    log("notice " + std::to_string(static_cast<int>(notice.kind)) + " in topic " + topic_text(notice.topic) +
        " " + notice.text +
        (notice.reader == ReaderId{} ? "" : ", reader " + std::to_string(notice.reader.raw())));
}

void EffectSink::on_taken(const TakenNotice& receipt) {
  hash(Effect::taken, receipt.first.raw(), receipt.last.raw() << 8 | receipt.holders);
  to_.checkers.on_receipt(peer_, receipt);
}

void EffectSink::on_ordered(const OrderedNotice& ordered) {
  hash(Effect::ordered, ordered.first.raw(), ordered.number);
  to_.checkers.on_ordered(peer_, ordered);
  if (cluster_.trace.logs())
    log("ordered " + range_text(ordered.first, ordered.last) + " as " + std::to_string(ordered.number));
}

void EffectSink::on_persist(Persist&& persist) {
  hash(Effect::persist, persist.batch.raw(), persist.ops.size());
  cluster_.disks.write(peer_.index(), std::move(persist));
}

void EffectSink::on_read(const ReadWish& request) {
  hash(Effect::read, request.place, request.ranges.empty() ? 0 : request.ranges.front().from.raw());
  cluster_.disks.read(peer_.index(), request);
}

void EffectSink::on_dial(const DialWish& dial) {
  hash(Effect::dial, ring_place(dial.peer), dial.addresses.empty() ? 0 : peer_at(dial.addresses[0]));
  if (cluster_.trace.logs() && !dial.addresses.empty())
    log("dial " + std::to_string(peer_at(dial.addresses[0])));
  cluster_.network.transport().dial(cluster_.now(), peer_.index(), dial);
}

void EffectSink::on_close(LinkId link, CloseReason why) {
  hash(Effect::close, link.raw(), static_cast<std::uint64_t>(why));
  if (cluster_.trace.logs()) log("close " + link_text(link) + " " + std::string{to_string(why)});
  Transport& transport = cluster_.network.transport();
  if (transport.holds(peer_.index(), link)) transport.close(cluster_.now(), peer_.index(), link, why);
}

void EffectSink::on_note(const Note& note) {
  to_.monitors.on_note(peer_, note);
  to_.checkers.on_note(peer_, note);
}

}  // namespace boato::sim
