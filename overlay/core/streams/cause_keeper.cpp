// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/cause_keeper.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>

namespace boato {
namespace {

// A publisher without a quorum stops at this size.
constexpr std::size_t kept_causes_bytes_max = std::size_t{16} << 20;
constexpr std::size_t kept_cause_overhead = 512;  // It also limits the number of batches.
constexpr std::size_t supplied_bytes_per_sweep = std::size_t{256} << 10;
// A publisher that stays reachable for so long has sent its events to the replicas itself.
constexpr Duration publisher_stores_within = std::chrono::minutes{1};

std::size_t cost_of_cause(const EventRef& bytes) { return bytes.size() + kept_cause_overhead; }

// Voters order only the events that they have, so no event waits for a cause there.
bool keeps_causes(const TopicState& topic) {
  return topic.contract().order == Order::causal && topic.replication && !topic.ordering && !topic.replica();
}

}  // namespace

void CauseKeeper::on_batch(Time now, const TopicState& topic, const Arrived& arrived) {
  if (!keeps_causes(topic) || wire::is_placeholder(arrived.batch)) return;
  kept_[topic.tag].batches.push_back({arrived.bytes, topic.replication->founding, now});
  bytes_ += cost_of_cause(arrived.bytes);
  while (bytes_ > kept_causes_bytes_max) drop_oldest();
}

// The busiest topic gives way, so that it does not displace the few events of a quiet one.
void CauseKeeper::drop_oldest() {
  std::deque<Batch>& batches = std::ranges::max_element(kept_, {}, [](const auto& entry) {
                                 return entry.second.batches.size();
                               })->second.batches;
  bytes_ -= cost_of_cause(batches.front().bytes);
  batches.pop_front();
}

bool CauseKeeper::is_needed(Time now, const TopicState& topic, const Batch& batch) const {
  if (const TopicRecord* record = peer_.directory.find(topic.tag); record && record->replaces_log(batch.log))
    return false;
  if (std::max(batch.arrived_at, peer_.reach.in_touch_since()) > now - publisher_stores_within) return true;
  const wire::BatchView view = wire::view_of(batch.bytes.bytes());
  return topic.members().find_gone(view.publisher) &&
         topic.multicast.judge().holders().may_run({view.publisher, view.incarnation});
}

bool CauseKeeper::take_over_from_cache(const TopicState& topic, Batch& batch) {
  if (batch.has_left_cache) return true;
  const wire::BatchView view = wire::view_of(batch.bytes.bytes());
  const auto stream = topic.streams.find(StreamKey{view.publisher, view.incarnation});
  if (stream && peer_.cache.find(topic.slot, *stream, view.first)) return true;
  if (!topics_.edit(topic).multicast.verify(view, peer_.fx)) return false;
  batch.bytes = peer_.slabs.copy(batch.bytes.bytes());
  batch.has_left_cache = true;
  return true;
}

// Repair serves what the cache still has. A replica does not answer a copy, so it is repeated ever more
// rarely.
void CauseKeeper::supply(Time now, const TopicState& topic, Kept& kept) {
  std::vector<LinkId> replicas;
  for (const PeerId& replica : topic.replication->set.voters())
    if (const LinkInfo* link = peer_.links.find(replica); link && !link->lagging)
      replicas.push_back(link->id);
  if (std::exchange(kept.replicas, replicas) != replicas)
    for (Batch& batch : kept.batches) batch.supply_at = now;
  if (replicas.empty() || !topic.uses.publishes()) return;
  std::size_t sent = 0;
  for (Batch& batch : kept.batches) {
    if (sent >= supplied_bytes_per_sweep) return;
    if (batch.supply_at > now || !batch.has_left_cache) continue;
    for (const LinkId link : replicas)
      peer_.fx.send(link, Flow::repair, wire::Repair{topic.tag, false}, batch.bytes);
    batch.supply_at = now + (now - batch.arrived_at);
    sent += batch.bytes.size();
  }
}

void CauseKeeper::sweep(Time now) {
  for (auto at = kept_.begin(); at != kept_.end();) {
    const TopicState* topic = topics_.find(at->first);
    const bool is_kept = topic && keeps_causes(*topic);
    // In a busy topic the cache drops batches early, while their publisher is sending them to the replicas.
    const bool is_calm = peer_.reach.in_touch_since() <= now - publisher_stores_within;
    std::deque<Batch> left;
    for (Batch& batch : at->second.batches) {
      const bool stays = is_kept && is_needed(now, *topic, batch);
      const bool has_publisher =
          stays && is_calm && !topic->members().find_gone(wire::view_of(batch.bytes.bytes()).publisher);
      if (stays && (has_publisher || take_over_from_cache(*topic, batch)))
        left.push_back(std::move(batch));
      else
        bytes_ -= cost_of_cause(batch.bytes);
    }
    at->second.batches = std::move(left);
    if (is_kept) supply(now, *topic, at->second);
    at = at->second.batches.empty() ? kept_.erase(at) : std::next(at);
  }
}

}  // namespace boato
