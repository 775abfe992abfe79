// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_process.hpp"

#include "overlay/membership/directory.hpp"

#include <cstring>

namespace boato::sim {

namespace {

constexpr Duration identity_tick = std::chrono::milliseconds{500};

bool ends_topic(const TopicNotice& notice, const std::optional<TopicTag>& tag) {
  return notice.kind == TopicNotice::Kind::refused && notice.topic == tag;
}

}  // namespace

std::optional<Seq> publish_payload(World& world, PeerCore& core, Time now, TopicTag topic,
                                   const EventPayload& payload) {
  if (!core.has_room(topic)) return std::nullopt;
  wire::EventView event;
  event.time_us = core.self().wall_us(now);
  event.payload = std::as_bytes(std::span{&payload, 1});
  wire::BatchBuilder batch{
      world.slabs().take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event))};
  BOATO_CHECK(batch.add(event));
  const Seq seq = next(core.last_published(topic));
  return core.publish(now, topic, batch, seq) ? std::optional{seq} : std::nullopt;
}

std::vector<EventPayload> payloads_of(Bytes batch, std::size_t first, std::size_t count) {
  std::vector<EventPayload> payloads;
  wire::EventCursor events{wire::events_of(batch)};
  wire::EventView event;
  for (std::size_t index = 0; events.next(event); ++index)
    if (index >= first && index - first < count && event.payload.size() == sizeof(EventPayload))
      std::memcpy(&payloads.emplace_back(), event.payload.data(), sizeof(EventPayload));
  return payloads;
}

// --- Devices.

DeviceProcess::DeviceProcess(IdentityStage& stage, std::uint32_t peer) : IdentityProcess{stage, peer} {
  for (std::size_t topic = 0; topic < outlets_.size(); ++topic)
    outlets_[topic].last = stage.last_accepted[peer][topic];
}

void DeviceProcess::on_notice(const TopicNotice& notice) {
  for (std::size_t topic = 0; topic < outlets_.size(); ++topic) {
    Outlet& outlet = outlets_[topic];
    if (ends_topic(notice, outlet.tag)) outlet = {.last = outlet.last};
    if (notice.kind != TopicNotice::Kind::accepted || notice.topic != outlet.tag) continue;
    for (auto at = outlet.events.upper_bound(outlet.accepted);
         at != outlet.events.end() && at->first <= Seq{notice.number}; ++at)
      stage_.oracle.on_accepted(stage_.last_accepted[peer_][topic] = at->second);
    outlet.accepted = Seq{notice.number};
  }
}

void DeviceProcess::on_stored(TopicTag topic, Seq first, Seq last) {
  for (const Outlet& outlet : outlets_)
    for (auto at = outlet.events.lower_bound(first);
         outlet.tag == topic && at != outlet.events.end() && at->first <= last; ++at)
      stage_.oracle.on_stored(at->second);
}

void DeviceProcess::on_ordered(Time /*now*/, const OrderedNotice& ordered) {
  on_stored(ordered.topic, ordered.first, ordered.last);
}

// The receipt of an ordered topic is its sequence number.
bool DeviceProcess::on_taken(const TakenNotice& taken) {
  if (taken.stored() && taken.topic == outlets_[0].tag) on_stored(taken.topic, taken.first, taken.last);
  return true;
}

void DeviceProcess::run(Time now) {
  tick_at_ = now + identity_tick;
  for (std::size_t topic = 0; topic < outlets_.size() && stage_.devices_publish; ++topic) {
    Outlet& outlet = outlets_[topic];
    if (!outlet.tag && !core_.directory().find(device_topics.at(topic))) {
      static_cast<void>(core_.look_up(now, device_topics.at(topic)));
    } else if (!outlet.tag) {
      if (const auto tag = core_.open_topic(now, device_topics.at(topic), std::nullopt, Use::publish))
        outlet.tag = *tag;
    }
    if (!outlet.tag || !core_.has_room(*outlet.tag)) continue;
    outlet.last = stage_.oracle.on_published(topic, outlet.last);
    if (const auto seq = publish_payload(stage_.world, core_, now, *outlet.tag, {outlet.last})) {
      outlet.events[*seq] = outlet.last;
      if (stage_.world.trace().logs())
        stage_.world.trace().log(peer_, "publishes event " + std::to_string(outlet.last) + " to " +
                                            std::string{device_topics.at(topic)} + " as " +
                                            std::to_string(seq->raw()));
    }
  }
}

// --- Servers.

void ServerProcess::on_delivery(Time /*now*/, const Delivery& delivery) {
  for (Reader& reader : readers_)
    if (reader.tag == delivery.topic && reader.id == delivery.reader)
      for (const EventPayload& payload : payloads_of(delivery.batch.bytes(), delivery.index, delivery.count))
        if (payload.number != 0) stage_.oracle.on_read(stage_.world.now(), peer_, reader.reading, payload);
}

void ServerProcess::on_notice(const TopicNotice& notice) {
  for (Reader& reader : readers_)
    if (ends_topic(notice, reader.tag) ||
        (notice.kind == TopicNotice::Kind::moved && notice.topic == reader.tag))
      reader = {};
}

void ServerProcess::on_ordered(Time /*now*/, const OrderedNotice& ordered) {
  stored_[ordered.topic] = ordered.last;
  if (const TopicRecord* record = core_.directory().find(ordered.topic); record && record->name == used_)
    stage_.oracle.on_log_receipt(stage_.world.now(), record->name, record->genesis_hash);
}

bool ServerProcess::on_taken(const TakenNotice& taken) {
  const TopicRecord* record = core_.directory().find(taken.topic);
  if (taken.stored() && record && record->contract.order != Order::total) stored_[taken.topic] = taken.last;
  return true;
}

void ServerProcess::use_new_topic(Time now) {
  if (stage_.new_topic.empty() || used_ == stage_.new_topic) return;
  const auto tag = core_.open_topic(now, stage_.new_topic, disk_contract(Order::total), Use::publish);
  if (tag && publish_payload(stage_.world, core_, now, *tag, {})) used_ = stage_.new_topic;
}

void ServerProcess::run(Time now) {
  tick_at_ = now + identity_tick;
  use_new_topic(now);
  for (std::size_t topic = 0; topic < readers_.size(); ++topic) {
    Reader& reader = readers_[topic];
    if (reader.id || !core_.directory().find(device_topics.at(topic))) continue;
    const auto tag = core_.open_topic(now, device_topics.at(topic), std::nullopt, Use::subscribe);
    if (!tag) continue;
    if (const auto id = core_.open_reader(now, *tag, {PastKind::beginning})) reader = {*tag, *id};
  }
}

}  // namespace boato::sim
