// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/partition_router.hpp"

#include "node/engine/api/topic_calls.hpp"
#include "node/engine/base/mutants.hpp"

namespace boato {

ApiCall<void> PartitionRouter::follow(PeerCommon& peer, PartitionLayout layout, Duration within) {
  if (layout.count < count()) co_return {};  // the topic is being removed
  // No reader of the partitions gets the events that went to the name itself.
  if (const auto plain = plain_.lock(); plain && plain->opened_blind && layout.split)
    plain->receipts->stop_waiting(
        Seq{UINT64_MAX},
        {Errc::timeout, name() + " has partitions, which this peer did not know while it was cut off"});
  std::vector<std::shared_ptr<TopicRequest>> requests;
  for (std::uint32_t index = 0; index < layout.count; ++index) {
    const auto& request = requests.emplace_back(topic_request(layout.name_of(name(), index), within));
    request->existing = true;
    peer.engine->topics().open(peer.engine->now(), request, peer.shared_from_this());
  }
  std::vector<Part> opened;
  Result<void> outcome;
  for (const auto& request : requests) {
    co_await peer.engine->calls().until([&] { return request->answer.given(); });
    if (const Part& part = opened.emplace_back(request->answer.take()); !part) outcome = part.error();
  }
  const std::lock_guard lock{mutex_};
  own_id_ = to_text(peer.id);
  parts_ = std::move(opened);
  count_.store(layout.count, std::memory_order_release);
  co_return outcome;
}

std::vector<PartitionRouter::Part> PartitionRouter::parts() const {
  const std::lock_guard lock{mutex_};
  return parts_;
}

PartitionRouter::Part PartitionRouter::route(std::string_view key, const PublishOptions& options) const {
  const std::lock_guard lock{mutex_};
  if (key.empty()) key = options.key;
  if (key.empty()) key = options.producer.name.empty() ? own_id_ : options.producer.name;
  const std::uint32_t among = count() - (BOATO_MUTANT(mutant::last_partition_forgotten) ? 1 : 0);
  return parts_[static_cast<std::size_t>(parse_count(partition("", key, among).substr(1)).value_or(0))];
}

PartitionRouter::Part PartitionRouter::route(std::span<const BatchEvent> events,
                                             const PublishOptions& options) const {
  Part first = route(events.empty() ? "" : events.front().key, options);
  if (!first) return first;
  for (const BatchEvent& event : events)
    if (const Part part = route(event.key, options); !part || *part != *first)
      return Error{Errc::not_allowed,
                   "the keys of one publish_all must belong to one partition of " + name()};
  return first;
}

}  // namespace boato
