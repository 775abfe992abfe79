// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_outlet.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/queue/operations.hpp"
#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato::sim {
namespace {

constexpr std::size_t outlet_batch_bytes = 1024;

}  // namespace

std::optional<TopicTag> QueueOutlet::open(Time now, const std::string& topic) {
  const TopicRecord* record = core_.directory().find(topic);
  if (!record) return std::nullopt;
  if (streams_.contains(record->tag)) return record->tag;
  const auto tag = core_.open_topic(now, topic, std::nullopt, Use::publish);
  if (!tag) return std::nullopt;
  streams_.emplace(*tag, Stream{core_.last_published(*tag)});
  return *tag;
}

std::optional<Seq> QueueOutlet::add(TopicTag tag, const wire::EventView& event) {
  const auto at = streams_.find(tag);
  if (at == streams_.end()) return std::nullopt;
  Stream& stream = at->second;
  if (stream.batches.empty() || !stream.batches.back().add(event)) {
    stream.batches.emplace_back(slabs_.take(outlet_batch_bytes + wire::BatchBuilder::event_bytes(event)));
    const bool added = stream.batches.back().add(event);
    BOATO_CHECK(added);
  }
  ++stream.events;
  return stream.last = next(stream.last);
}

std::optional<Seq> QueueOutlet::add_operation(Time now, TopicTag tag, Bytes operation,
                                              std::uint64_t keep_from) {
  std::array<std::byte, 64> room{};
  wire::EventExt ext;
  ext.content_type = queue::operation_type;
  ext.keep_from = keep_from;
  wire::EventView event;
  event.time_us = core_.self().wall_us(now);
  event.ext = Bytes{room}.first(*wire::encode_ext(ext, room));
  event.payload = operation;
  return add(tag, event);
}

void QueueOutlet::flush(Time now) {
  for (auto& [tag, stream] : streams_)
    for (; !stream.batches.empty() && core_.has_room(tag); stream.batches.pop_front()) {
      const Seq first{stream.last.raw() - stream.events + 1};
      stream.events -= stream.batches.front().count();
      core_.publish(now, tag, stream.batches.front(), first);
    }
}

bool QueueOutlet::empty() const {
  return std::ranges::all_of(streams_, [](const auto& entry) { return entry.second.batches.empty(); });
}

}  // namespace boato::sim
