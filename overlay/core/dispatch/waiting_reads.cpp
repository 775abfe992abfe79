// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/waiting_reads.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <iterator>

namespace boato {
namespace {

constexpr std::size_t waiting_reads_max = 256;

}  // namespace

bool WaitingReads::hold(Time now, const LinkInfo& from, const Frame& frame, wire::Kind kind,
                        wire::Cursor in) {
  std::uint64_t tag = 0;
  if ((kind != wire::Kind::past_ask && kind != wire::Kind::past_read) || !journal_.has_riders() ||
      journal_.is_stalled(now) || requests_.size() >= waiting_reads_max || !in.uint(tag))
    return false;
  const TopicState* channel = topics_.find(TopicTag{tag});
  if (!channel || !channel->is_channel() || !channel->on_disk() || !channel->replica()) return false;
  journal_.end_deferral();
  requests_.push_back({from, {frame.bytes.begin(), frame.bytes.end()}, journal_.next_number()});
  return true;
}

std::vector<WaitingReads::Request> WaitingReads::take(PersistNumber synced) {
  const auto end = std::ranges::find_if(requests_, [&](const Request& each) { return each.write > synced; });
  std::vector<Request> due{std::make_move_iterator(requests_.begin()), std::make_move_iterator(end)};
  requests_.erase(requests_.begin(), end);
  return due;
}

}  // namespace boato
