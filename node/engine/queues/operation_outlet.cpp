// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/operation_outlet.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/queue/operations.hpp"
#include "overlay/queue/settings.hpp"
#include "overlay/wire/attributes.hpp"

#include <array>

namespace boato {

std::optional<TopicTag> OperationOutlet::open(Time now, const std::string& topic) {
  const TopicRecord* record = core_.directory().find(topic);
  if (!record) return std::nullopt;
  const auto is_open = [&] {
    const auto at = open_.find(record->tag);
    return at != open_.end() && !at->second.handle->gone;
  };
  if (is_open()) return record->tag;
  if (!record->understood() || !queue::settings_of(record->contract)) return std::nullopt;
  std::shared_ptr<TopicRequest>& request = opening_[topic];
  if (!request) {
    request = std::make_shared<TopicRequest>();
    request->name = topic;
    request->within = std::chrono::seconds{5};
    topics_.open(now, request, common_);
    common_->waker->wake();
  }
  if (!request->answer.given()) return std::nullopt;
  auto handle = request->answer.take();
  opening_.erase(topic);
  if (handle) adopt(std::move(*handle));
  return is_open() ? std::optional{record->tag} : std::nullopt;
}

void OperationOutlet::create(Time now, const std::string& topic, const Contract& contract) {
  if (!common_->rights.check(Right::administer, topic)) return;
  std::shared_ptr<TopicRequest>& request = opening_[topic];
  if (request && !request->answer.given()) return;
  request = std::make_shared<TopicRequest>();
  request->name = topic;
  request->contract = contract;
  request->within = std::chrono::seconds{5};
  topics_.open(now, request, common_);
  common_->waker->wake();
}

void OperationOutlet::adopt(std::shared_ptr<TopicHandle> handle) {
  const TopicTag tag = handle->tag;
  open_[tag].handle = std::move(handle);
}

// Operations free room, so they never wait for it. Their senders limit how many are in flight.
std::optional<Seq> OperationOutlet::publish(TopicTag tag, Bytes operation, std::uint64_t keep_from) {
  const auto at = open_.find(tag);
  if (at == open_.end()) return std::nullopt;
  std::array<std::byte, 64> room{};
  wire::EventExt ext;
  ext.content_type = queue::operation_type;
  ext.keep_from = keep_from;
  const auto size = wire::encode_ext(ext, room);
  wire::EventView event;
  event.time_us = common_->clock->wall_us();
  event.ext = Bytes{room}.first(*size);
  event.payload = operation;
  common_->outboxes->take_room(wire::BatchBuilder::event_bytes(event));
  return at->second.unordered.emplace_back(at->second.handle->outbox->add_again(event));
}

void OperationOutlet::on_ordered(const OrderedNotice& ordered) {
  const auto at = open_.find(ordered.topic);
  if (at == open_.end()) return;
  std::deque<Seq>& unordered = at->second.unordered;
  while (!unordered.empty() && unordered.front() <= ordered.last) unordered.pop_front();
}

std::uint64_t OperationOutlet::unordered() const {
  std::uint64_t count = 0;
  for (const auto& [tag, open] : open_) count += open.unordered.size();
  return count;
}

}  // namespace boato
