// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/publishers.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/preview.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace boato::sim {
namespace {

constexpr std::size_t generated_payload_min = 16;  // A payload holds a sequence number and a random word.
constexpr std::size_t condition_bytes_max = 16, group_bytes_max = 32;
constexpr std::int32_t target_range_width = 20;  // A predicate target matches this many member values.

std::int64_t draw_event_value(const PublisherPlan& plan, Rng& rng) {
  if (plan.values == 0) return static_cast<std::int64_t>(rng.below(event_values));
  return static_cast<std::int64_t>((2 * rng.below(plan.values) + 1) * event_values / (2 * plan.values));
}

// The batch must contain the event.
wire::EventView event_in_batch(Bytes bytes, Seq seq) {
  const auto batch = wire::parse_batch(bytes, wire::payload_bytes_limit);
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  for (Seq at = batch->first; cursor.next(event) && at < seq;) at = next(at);
  return event;
}

}  // namespace

std::uint32_t Publishers::add(const PublisherPlan& plan) {
  publishers_.push_back({plan});
  return size() - 1;
}

bool Publishers::publishes(std::uint32_t peer) const {
  return std::ranges::any_of(publishers_,
                             [&](const Publisher& publisher) { return publisher.plan.peer == peer; });
}

// The events of one process in all topics of a domain form one stream.
void Publishers::sync_with_domain(Publisher& publisher) {
  const SimTopic& topic = cluster_.topics[publisher.plan.topic];
  if (topic.contract.domain.empty()) return;
  for (const Publisher& other : publishers_)
    if (other.process == publisher.process && cluster_.topics[other.plan.topic].tag == topic.tag)
      publisher.next_seq = std::max(publisher.next_seq, other.next_seq);
}

std::size_t Publishers::batch_capacity(const PublisherPlan& plan, std::uint16_t events) const {
  const SimTopic& topic = cluster_.topics[plan.topic];
  std::size_t event_bytes = wire::event_header_bytes + std::size_t{plan.payload} + 32;
  if (plan.targeted > 0) event_bytes += wire::target_bytes_max;
  if (plan.grouped > 0) event_bytes += group_bytes_max;
  if (plan.conditional > 0) event_bytes += condition_bytes_max;
  if (!topic.contract.domain.empty()) event_bytes += topic.name.size() + 8;
  return wire::batch_header_bytes + events * event_bytes;
}

Publishers::Outcome Publishers::publish(std::uint32_t index, std::uint16_t events) {
  Publisher& publisher = publishers_[index];
  const SimPeer& peer = cluster_.peers[publisher.plan.peer];
  const SimTopic& topic = cluster_.topics[publisher.plan.topic];
  if (!peer.serving() || !topic.created) return Outcome::skipped;
  if (publisher.process != peer.process()) {
    publisher.process = peer.process();
    publisher.next_seq = 1;
  }
  sync_with_domain(publisher);
  if (!peer.core().has_room(topic.tag)) {
    ++rejected_batches_;
    return Outcome::skipped;
  }
  const std::size_t capacity = batch_capacity(publisher.plan, events);
  wire::BatchBuilder batch{cluster_.peers.slabs().take(capacity)};
  const Addressing addressing = fill_batch(index, events, batch);
  const Seq first{publisher.next_seq};
  // A host previews a whole batch, its first events, or nothing.
  if (const Bytes all = batch.events(); topic.contract.reliability == Reliability::unreliable &&
                                        all.size() <= wire::preview_bytes_max && first.raw() % 3 != 0)
    peer.core().preview(peer.now(), topic.tag, first.raw() % 3 == 1 ? all : all.first(wire::event_bytes(all)),
                        first);
  if (!peer.core().publish(peer.now(), topic.tag, batch, first)) {
    ++rejected_batches_;
    return Outcome::rejected;
  }
  publisher.next_seq += hashes_.size();

  const Incarnation incarnation = peer.self().incarnation;
  ghost_.published(cluster_.now(), peer.index(), incarnation, topic.tag, first, hashes_, values_,
                   addressing.aim);
  if (addressing.expected_number > 0)
    ghost_.expects(peer.index(), incarnation, topic.tag, first, addressing.expected_number);
  if (addressing.is_group) ghost_.grouped(peer.index(), topic.tag, first);
  monitors_.on_published(
      topic,
      {topic.ghost_index, peer.index(), first.raw(), static_cast<std::uint32_t>(hashes_.size()),
       static_cast<std::uint32_t>(capacity), cluster_.now(), values_.empty() ? 0 : values_.front()},
      hashes_.size() * payload_.size());
  return Outcome::published;
}

Publishers::Addressing Publishers::fill_batch(std::uint32_t index, std::uint16_t events,
                                              wire::BatchBuilder& batch) {
  const Publisher& publisher = publishers_[index];
  const PublisherPlan& plan = publisher.plan;
  const SimTopic& topic = cluster_.topics[plan.topic];
  hashes_.clear();
  values_.clear();
  payload_.resize(std::max<std::size_t>(plan.payload, generated_payload_min));
  Rng target_rng = Rng{publisher.next_seq ^ publisher.process.start << 32}.fork("aim");
  const bool targeted = plan.targeted > 0 && target_rng.chance(plan.targeted);
  Addressing addressing{{}, draw_condition(publisher)};
  addressing.is_group = plan.grouped > 0 && addressing.expected_number == 0 &&
                        Rng{publisher.next_seq}.fork("group").chance(plan.grouped);
  std::array<std::byte, wire::attribute_bytes_max> attribute_buffer;
  std::array<std::byte, wire::target_bytes_max> target_buffer;
  std::array<std::byte, 2 * wire::target_bytes_max> ext_buffer;
  Bytes target;  // All events of a batch have the target of the first.
  for (std::uint16_t i = 0; i < events; ++i) {
    const std::uint64_t seq = publisher.next_seq + i;
    Rng content{(std::uint64_t{index} << 40 | publisher.process.start << 32) ^ seq};
    put_be(payload_.data(), seq);
    put_be(payload_.data() + 8, content.next());
    wire::EventView event;
    event.time_us = cluster_.peers[plan.peer].clock().wall_us();
    event.payload = payload_;
    const std::int64_t value = plan.filterable ? draw_event_value(plan, content) : 0;
    if (plan.filterable) {
      const Attribute attribute{"x", value};
      const auto length = wire::encode_attributes(std::span{&attribute, 1}, attribute_buffer);
      event.attributes = Bytes{attribute_buffer}.first(*length);
    }
    if (targeted && i == 0) addressing.aim = draw_target(plan, target_rng, event, target_buffer, target);
    wire::EventExt ext;
    if (addressing.aim.at_all()) {
      ext.target = target;
      event.flags |= wire::event_for_some;
    }
    if (addressing.expected_number > 0 && i == 0) {
      ext.only_as = addressing.expected_number;
      event.flags |= wire::event_with_condition;
    }
    if (addressing.is_group && i == 0) {
      ext.group.count = events;
      event.flags |= wire::event_with_condition;
    }
    if (!topic.contract.domain.empty()) {
      ext.topic = topic.name;
      event.flags |= wire::event_with_topic;
    }
    if (event.flags != 0) event.ext = Bytes{ext_buffer}.first(*wire::encode_ext(ext, ext_buffer));
    if (!batch.add(event)) break;
    hashes_.push_back(content_hash(event));
    values_.push_back(value);
  }
  return addressing;
}

// The publisher expects the number after the last one that it has seen. Another publisher may be quicker.
std::uint64_t Publishers::draw_condition(const Publisher& publisher) const {
  const PublisherPlan& plan = publisher.plan;
  if (plan.conditional <= 0 ||
      !Rng{publisher.next_seq ^ publisher.process.start << 32}.fork("expects").chance(plan.conditional))
    return 0;
  const auto view = cluster_.peers[plan.peer].core().topic(cluster_.topics[plan.topic].tag);
  return view && view->order ? view->order->number + 1 : 0;
}

Aim Publishers::draw_target(const PublisherPlan& plan, Rng& rng, const wire::EventView& event,
                            std::span<std::byte> buffer, Bytes& target) const {
  enum class TargetKind : std::uint8_t { predicate, anycast, unicast };
  const TopicTag tag = cluster_.topics[plan.topic].tag;
  PeerCore& core = cluster_.peers[plan.peer].core();
  const Roster* roster = core.roster(tag);
  if (!roster || roster->receivers().empty()) return {};
  const TargetKind kind = plan.unicast ? TargetKind::unicast : static_cast<TargetKind>(rng.below(3));
  if (kind == TargetKind::predicate) {
    Aim aim;
    aim.lo = static_cast<std::int32_t>(rng.below(member_values - target_range_width + 1));
    aim.hi = aim.lo + target_range_width;
    target =
        wire::encode_target("a >= " + std::to_string(aim.lo) + " AND a < " + std::to_string(aim.hi), buffer);
    return aim;
  }
  std::vector<PeerId> members;
  if (kind == TargetKind::anycast)
    members = core.pick(tag, Pick::random, {}, event);
  else
    members.push_back(roster->receivers()[rng.below(roster->receivers().size())].record->id);
  if (members.empty()) return {};
  target = wire::encode_target(members, buffer);
  return aim_at(plan, members);
}

Aim Publishers::aim_at(const PublisherPlan& plan, std::span<const PeerId> members) const {
  Aim aim;
  aim.only = cluster_.peers.index_of(members.front());
  if (cluster_.peers[aim.only].id() != members.front()) aim.only = Aim::nobody;
  // An anycast must arrive only if it is a single event that no filter can reject.
  aim.any = members.size() > 1 && plan.batch == 1 && !plan.filterable;
  return aim;
}

void Publishers::on_notice(std::uint32_t peer, const TopicNotice& notice) {
  if (notice.kind != TopicNotice::Kind::untaken) return;
  cluster_.scheduler.input_at(cluster_.now(), peer,
                              [this, peer, tag = notice.topic, seq = Seq{notice.number}] {
                                return republish(cluster_.peers[peer], tag, seq);
                              });
}

bool Publishers::republish(const SimPeer& peer, TopicTag tag, Seq seq) {
  if (!peer.serving()) return false;
  const auto publisher = std::ranges::find_if(publishers_, [&](const Publisher& candidate) {
    return candidate.process == peer.process() && cluster_.topics[candidate.plan.topic].tag == tag;
  });
  const EventRef original = peer.core().held(tag, peer.stream(), {seq, seq});
  if (publisher == publishers_.end() || !original) return false;

  wire::EventView event = event_in_batch(original.bytes(), seq);
  wire::EventExt ext;
  wire::Target target;
  BOATO_CHECK(wire::decode_ext(event.ext, ext) && wire::parse_target(ext.target, target));
  std::vector<PeerId> remaining;
  for (std::size_t i = 1; i < target.count(); ++i) remaining.push_back(target.key(i));
  std::array<std::byte, wire::target_bytes_max> target_buffer;
  std::array<std::byte, 2 * wire::target_bytes_max> ext_buffer;
  ext.target = wire::encode_target(remaining, target_buffer);
  event.ext = Bytes{ext_buffer}.first(*wire::encode_ext(ext, ext_buffer));
  wire::BatchBuilder batch{
      cluster_.peers.slabs().take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event))};
  BOATO_CHECK(batch.add(event));
  const std::uint64_t hash = content_hash(event);

  sync_with_domain(*publisher);
  const Seq new_seq{publisher->next_seq};
  if (!peer.core().publish(peer.now(), tag, batch, new_seq)) return false;
  ++publisher->next_seq;
  const Incarnation incarnation = peer.self().incarnation;
  const std::int64_t value = ghost_.withdraw(peer.index(), incarnation, tag, seq);
  ghost_.published(cluster_.now(), peer.index(), incarnation, tag, new_seq, std::span{&hash, 1},
                   std::span{&value, 1}, aim_at(publisher->plan, remaining));
  return true;
}

}  // namespace boato::sim
