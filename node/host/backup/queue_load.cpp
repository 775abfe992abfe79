// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/queue_load.hpp"

#include "node/engine/queues/queue_handle.hpp"
#include "node/host/api/blocking.hpp"

namespace boato::backup {

Result<const Queue*> QueueLoad::queue_named(std::string_view name) {
  if (const auto known = queues_.find(name); known != queues_.end()) return &known->second;
  auto opened = job_.peer.queue(name);
  if (!opened && opened.error().code == Errc::no_such)
    opened = job_.peer.queue(name, QueueOptions{.durability = Durability::disk, .tries_max = 0});
  if (!opened) return opened.error();
  return &queues_.emplace(name, std::move(*opened)).first->second;
}

Result<void> QueueLoad::add(std::string_view name, const Queued& queued) {
  const auto opened = queue_named(name);
  if (!opened) return error_in(name, opened.error());
  const QueueHandle& handle = *QueueAccess::handle(**opened);
  if (handle.lacks_room())
    return Error{Errc::queue_full,
                 "a replica of the queue " + std::string{name} + " has no room for more messages"};
  const queue::Buffer put = queue::encode(
      queue::Put{queued.message, queued.delay, queued.ttl, {}, {origin_, 1, ++job_.totals.messages}});
  const PublishOptions options{.content_type = queue::operation_type, .room_within = stall_max};
  if (auto sent =
          window_.add(TopicAccess::put(handle.topic(), put, options, publish_waits(), put.size(), nullptr));
      !sent)
    return error_in(name, sent.error());
  return job_.report();
}

}  // namespace boato::backup
