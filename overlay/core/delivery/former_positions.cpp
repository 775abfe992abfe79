// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/former_positions.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t former_streams_max = 8192;

}  // namespace

void FormerPositions::note(const TopicState& topic) {
  if (topic.replication || !topic.uses.delivers()) return;
  Frontiers frontiers;
  topic.streams.each([&](StreamIndex, const Stream& stream) {
    if (stream.frontier() > Seq{} && stream.tag() != topic.multicast.own_tag())
      frontiers.emplace_back(stream.tag(), stream.frontier());
  });
  if (frontiers.empty()) return;
  forget(topic.tag);
  streams_ += frontiers.size();
  topics_.emplace(topic.tag, std::move(frontiers));
  by_age_.push_back(topic.tag);
  while (streams_ > former_streams_max && by_age_.size() > 1) forget(by_age_.front());
}

// Where voters decide, every event gets a number, and is delivered with it.
void FormerPositions::resume(Time now, TopicState& topic, Effects& fx) {
  const auto former = topics_.find(topic.tag);
  if (former == topics_.end() || wire::is_decided(topic.contract())) return;
  for (const auto& [stream, frontier] : former->second)
    if (const auto index = topic.streams.start_at(now, stream, frontier))
      topic.delivery.start_at(*index, frontier, fx);
  forget(topic.tag);
}

bool FormerPositions::forget(TopicTag topic) {
  const auto former = topics_.extract(topic);
  if (!former) return false;
  streams_ -= former.mapped().size();
  by_age_.erase(std::ranges::find(by_age_, topic));
  return true;
}

}  // namespace boato
