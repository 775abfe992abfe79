// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/publish_path.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/interest/area.hpp"
#include "overlay/interest/values.hpp"
#include "overlay/multicast/selective/picking.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/preview.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t preview_receivers_max = 8;

// Every receiver gets every event from the publisher, and no guarantee depends on forwarding it.
bool allows_previews(const PeerContext& peer, const TopicState& topic) {
  if (topic.contract().reliability != Reliability::unreliable || topic.contract().order > Order::fifo ||
      wire::is_unsigned(topic.contract()) || !topic.role.joined() || !topic.roster().ready() ||
      peer.self.is_leaf())
    return false;
  const Roster& roster = topic.members();
  return roster.receivers().size() <= preview_receivers_max && roster.filtered() == 0 &&
         roster.census().leaves == 0 && !topic.multicast.selective() &&
         !(peer.access.has_authority() && peer.domains.has(topic.name));
}

// An event then crosses the link twice. That pays only where a signature is a notable part of the delay.
bool takes_previews(const LinkInfo& link) {
  // A local address may lead into a tunnel. Its bound leaves room for the scheduling delays of a busy host.
  const bool is_near = link.other_host ? link.rtt > Duration{0} && link.rtt < std::chrono::milliseconds{1}
                                       : link.remote == Address{} || link.rtt < std::chrono::milliseconds{10};
  return (link.flags & wire::flag_previews) != 0 && is_near && link.relays == 0 && !link.other_site &&
         !link.congested && !link.lagging && link.backlog == 0 && link.transfer.sent.empty();
}

// The attributes of a member that anycast uses.
struct AnycastAttributes {
  std::optional<Place> place;
  std::optional<double> load;
};

std::optional<double> numeric_attribute(std::span<const Attribute> attributes, std::string_view name) {
  const Value value = find(Subject{attributes, nullptr}, FieldName{name});
  if (const auto* integer = std::get_if<std::int64_t>(&value)) return static_cast<double>(*integer);
  const auto* real = std::get_if<double>(&value);
  return real ? std::optional{*real} : std::nullopt;
}

AnycastAttributes anycast_attributes(Bytes encoded) {
  std::vector<Attribute> list;
  AnycastAttributes result;
  if (!wire::decode_attributes(encoded, list)) return result;
  result.load = numeric_attribute(list, "load");
  const auto lat = numeric_attribute(list, "lat"), lon = numeric_attribute(list, "lon");
  if (lat && lon && on_earth({*lat, *lon})) result.place = Place{*lat, *lon};
  return result;
}

}  // namespace

EventRef PublishPath::sign(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first,
                           std::optional<wire::Cause> predecessor) {
  name_causes(now, topic, batch, predecessor);
  // A leaf pays for its bytes, so its readers check each signature.
  const Self& self = peer_.self;
  const bool is_chained = topic.on_disk() && !self.is_leaf() && batch.size() <= wire::chained_bytes_max;
  if (const auto& link = topic.own_stream.link(); link && is_chained && !batch.is_signed())
    batch = wire::with_link(batch, *link, linked_);
  EventRef bytes = batch.finish(stamp_of(topic, first, topic.multicast.needs_divisible_batch()));
  topic.own_stream.set_link(is_chained ? std::optional{wire::link_to(*self.crypto, bytes.bytes())}
                                       : std::nullopt);
  return bytes;
}

EventRef PublishPath::with_signature(const TopicState& topic, const EventRef& own) {
  const wire::BatchView batch = wire::view_of(own.bytes());
  if (!batch.is_unsigned()) return own;
  return wire::signed_copy(batch, stamp_of(topic, batch.first, batch.divisible()), peer_.slabs);
}

wire::BatchBuilder::Stamp PublishPath::stamp_of(const TopicState& topic, Seq first, bool divisible) const {
  const Self& self = peer_.self;
  return {self.crypto, self.secret, &self.network, &topic.id, self.id, self.incarnation, first, divisible};
}

EventRef PublishPath::finish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first) {
  if (!wire::is_unsigned(topic.contract())) return sign(now, topic, batch, first);
  name_causes(now, topic, batch, std::nullopt);
  return batch.finish_unsigned(stamp_of(topic, first, topic.multicast.needs_divisible_batch()));
}

void PublishPath::name_causes(Time now, TopicState& topic, wire::BatchBuilder& batch,
                              std::optional<wire::Cause> predecessor) {
  Effects& fx = peer_.fx;
  if (!topic.is_channel()) fx.count(Counter::events_published, batch.count());
  if (const auto causes = topic.delivery.causes(now, topic.multicast.own_tag()); !causes.empty()) {
    const std::size_t before = batch.size();
    batch = namer_.name(batch, causes);
    fx.count(Counter::cause_bytes, batch.size() - before);
  } else if (predecessor) {
    batch = namer_.name(batch, std::span{&*predecessor, 1});
  }
}

bool PublishPath::publish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first) {
  BOATO_CHECK(first == next(topic.own_stream.last()));
  const EventRef bytes = finish(now, topic, batch, first);
  if (!send(now, topic, bytes)) return false;
  if (topic.role.note_published_outside(bytes.size())) {
    topic.multicast.set_entry(now, std::nullopt, peer_.fx);
    manager_.apply_uses(now, topic);
  }
  return true;
}

bool PublishPath::send(Time now, TopicState& topic, const EventRef& bytes, bool deliver_locally) {
  Effects& fx = peer_.fx;
  const StreamTag own = topic.multicast.own_tag();
  const wire::BatchView view = wire::view_of(bytes.bytes());
  const Arrived* arrived = topic.multicast.publish(now, view, bytes, peer_.membership.mass_failure(now), fx);
  if (!arrived) {
    fx.tell({TopicNotice::Kind::refused, topic.application_topic().tag, peer_.self.id, 0,
             "another stream has the tag of this peer's stream: restart this peer"});
    manager_.destroy(now, topic.application_topic());
    return false;
  }
  topic.own_stream.continue_after(view.last());
  topic.rates.published_events.add(now, SeqRange{view.first, view.last()}.count());
  topic.rates.published_batches.add(now, 1);
  topic.rates.published_bytes.add(now, wire::events_of(bytes.bytes()).size());

  if (view.last() > topic.own_stream.held_back()) topic.delivery.published(now, own, view.last());
  if (topic.replication) topic.replication->settling.published(now, view.first, view.last(), bytes);
  if (topic.replica()) storage_.store(now, topic, own, view, bytes);
  if (deliver_locally)
    delivery_.on_batch(now, topic, *arrived);
  else
    topic.multicast.feeder().on_batch(now, arrived->stream, fx);
  return true;
}

bool PublishPath::preview(TopicTag tag, Bytes events, Seq first) {
  const TopicState* topic = topics_.find(tag);
  if (!topic || !allows_previews(peer_, *topic)) return false;
  std::array<LinkId, preview_receivers_max> links;
  std::size_t receivers = 0;
  for (const RingMember& member : topic->members().receivers()) {
    if (member.record->id == peer_.self.id) continue;
    const LinkInfo* link = peer_.links.find(member.record->id);
    if (!link || !takes_previews(*link) || (member.record->flags & wire::flag_parent) != 0) return false;
    links[receivers++] = link->id;
  }
  if (receivers == 0) return false;
  wire::BatchView header;
  wire::EventCursor cursor{events};
  for (wire::EventView event; cursor.next(event); ++header.count)
    if ((event.flags & wire::event_for_some) != 0) return false;
  header.kind = wire::BatchKind::flat;
  header.publisher = peer_.self.id;
  header.incarnation = peer_.self.incarnation;
  header.first = first;
  header.signature.fill(wire::preview_signature_byte);

  const auto size = static_cast<std::uint32_t>(wire::batch_header_bytes + events.size());
  const SlabRef slab = peer_.slabs.take(size);
  ByteWriter out{{slab.data(), size}};
  wire::write_header(header, out);
  out.bytes(events);
  peer_.fx.send(std::span{links}.first(receivers), Flow::unreliable,
                wire::Cast{tag, 1, 1, {}, wire::cast_no_duty, 0, 0}, slab.slice(0, size));
  return true;
}

bool PublishPath::has_room(TopicTag tag, bool for_little) const {
  const TopicState* topic = topics_.find(tag);
  // A batch that is signed before the roster is known cannot be divided among its members.
  if (!topic || (topic->role.publishes_much() && !topic->roster().ready())) return false;
  // The start positions of the order channel could skip the announcement that a receipt waits for.
  if (topic->ordering && !topic->channel().multicast.started()) return false;
  return !topic->multicast.delays_sending() && topic->multicast.caster().has_room(for_little) &&
         (!topic->replication || (topic->replication->settling.has_room() &&
                                  topic->replication->set.size() >= topic->contract().min_replicas));
}

bool PublishPath::divides(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  return topic && topic->multicast.needs_divisible_batch();
}

std::uint64_t PublishPath::unacknowledged_events(TopicTag tag) const {
  const TopicState* topic = topics_.find(tag);
  if (!topic) return 0;
  return topic->replication ? topic->replication->settling.unsettled() : topic->multicast.unacknowledged();
}

// A guest also waits for its events to be committed: its next runs could bar this stream
// (OrderLog::limit_starts).
bool PublishPath::should_stay(Time now) const {
  const bool guest = (peer_.self.flags & wire::flag_guest) != 0;
  return peer_.links.size() > 0 && std::ranges::any_of(topics_.all(), [&](const auto& topic) {
           if (guest && topic->ordering && topic->replication->settling.decided() < topic->own_stream.last())
             return true;
           if (topic->multicast.awaits_questions(now)) return true;
           const TopicRecord* record = peer_.directory.find(topic->tag);
           return record && record->creator == peer_.self.id && !topic->own_stream.empty() &&
                  now < topic->opening.at + peer_.config.stay_after_founding;
         });
}

std::size_t PublishPath::count_recipients(TopicTag tag, std::string_view where,
                                          const wire::EventView& event) {
  TopicState* topic = topics_.edit(tag);
  return topic && topic->role.joined() ? topic->multicast.matching_members(event, where).size() : 0;
}

std::vector<PeerId> PublishPath::pick_recipients(TopicTag tag, Pick how, std::string_view where,
                                                 const wire::EventView& event) {
  TopicState* topic = topics_.edit(tag);
  if (!topic || !topic->role.joined()) return {};
  const PeerId& self = peer_.self.id;
  const AnycastAttributes here = anycast_attributes(peer_.self.attributes);
  const wire::Site site = wire::site_of(peer_.self.attributes);
  std::vector<TurnCandidate> candidates;
  for (const MemberRecord* member : topic->multicast.matching_members(event, where)) {
    TurnCandidate candidate{member->id, {}, {}, {}, topic->members().suspected(member->id)};
    candidate.other_site = site != 0 && member->site != site;
    const LinkInfo* link = peer_.links.find(member->id);
    if (link && link->rtt > Duration{0}) candidate.rtt = link->rtt;
    if (member->id == self) candidate.rtt = Duration{0};
    if (how != Pick::random) {
      const AnycastAttributes there = anycast_attributes(member->attributes());
      candidate.load = there.load;
      if (here.place && there.place) candidate.metres = metres_between(*here.place, *there.place);
    }
    candidates.push_back(candidate);
  }
  std::vector<PeerId> keys = in_turn(std::move(candidates), how, peer_.rng);
  // Fallback recipients need an acknowledgement, which only selective topics send. Local delivery cannot
  // fail.
  if (!keys.empty() && (keys.front() == self || !topic->multicast.routes_targets())) keys.resize(1);
  // A parent acknowledges for its leaf, so nobody can follow one.
  const auto leaf = std::ranges::find_if(
      keys, [&](const PeerId& key) { return topic->members().is_leaf(*topic->members().find(key)); });
  if (leaf != keys.end()) keys.erase(std::next(leaf), keys.end());
  if (keys.size() > 1) std::erase(keys, self);
  return keys;
}

}  // namespace boato
