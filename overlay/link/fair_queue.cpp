// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/fair_queue.hpp"

#include <bit>
#include <limits>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t small_share_bytes = std::size_t{64} << 10, spare_backlogs_max = 64;
constexpr std::size_t whole_frames_lane = FairQueue::lanes - 1;

}  // namespace

TopicMask FairQueue::topics() const {
  TopicMask mask;
  for (const auto& [topic, backlog] : backlogs_) mask.add(topic);
  return mask;
}

// An empty queue takes any frame, so that a budget below the largest frame stalls nothing.
bool FairQueue::has_room(TopicTag topic, std::size_t frame_bytes, std::size_t budget) const {
  const std::size_t cost = SendQueue::cost(frame_bytes);
  if (empty() || bytes_ + cost <= budget) return true;
  const auto at = backlogs_.find(topic);
  const std::size_t share = cost + (at == backlogs_.end() ? 0 : at->second.queue.bytes());
  return share <= std::min(small_share_bytes, bytes_ / 2) && bytes_ + cost <= budget + budget / 2;
}

std::uint32_t FairQueue::oldest_stamp(TopicTag topic) const {
  const auto at = backlogs_.find(topic);
  return at == backlogs_.end() ? 0 : at->second.queue.oldest_stamp();
}

void FairQueue::push(TopicTag topic, Bytes envelope, EventRef body, std::uint32_t stamp) {
  auto at = backlogs_.find(topic);
  if (at == backlogs_.end()) {
    if (spares_.empty()) {
      at = backlogs_.emplace(topic, Backlog{}).first;
    } else {
      spares_.back().key() = topic;
      at = backlogs_.insert(std::move(spares_.back())).position;
      spares_.pop_back();
    }
    turns_.push_back(at);
  }
  bytes_ += SendQueue::cost(envelope.size() + body.size());
  at->second.queue.push(envelope, std::move(body), stamp);
}

void FairQueue::release(Backlogs::iterator at) {
  auto node = backlogs_.extract(at);
  if (spares_.size() < spare_backlogs_max) spares_.push_back(std::move(node));
}

bool FairQueue::drop_oldest() {
  std::size_t longest = 0, most = 0;
  for (std::size_t i = 0; i < turns_.size(); ++i)
    if (const SendQueue& queue = turns_[i]->second.queue;
        queue.bytes() > most && (!queue.has_begun() || queue.frames() > 1)) {
      longest = i;
      most = queue.bytes();
    }
  if (most == 0) return false;
  SendQueue& queue = turns_[longest]->second.queue;
  queue.drop_oldest();
  bytes_ -= most - queue.bytes();
  if (queue.empty()) {
    release(turns_[longest]);
    turns_.erase(longest);
  }
  return true;
}

// Passes over the topics that find no lane, and returns the lane of the first other one.
std::size_t FairQueue::next_lane(std::size_t room) {
  const auto free = static_cast<std::size_t>(std::countr_one(busy_lanes_));
  for (;; turns_.push_back(turns_.take_front())) {
    const Backlog& backlog = turns_.front()->second;
    if (backlog.queue.has_begun()) return backlog.lane;
    if (free != whole_frames_lane || backlog.queue.first_fits(room)) return free;
  }
}

FairQueue::Record FairQueue::take(std::span<std::byte> room, std::size_t record_max, LinkLoad* load) {
  Record record{0, next_lane(room.size())};
  // While all lanes are busy, no long frame begins behind another. The next topic then gets the lane.
  if (std::cmp_equal(std::countr_one(busy_lanes_), whole_frames_lane))
    record_max = std::numeric_limits<std::size_t>::max();
  busy_lanes_ &= ~(1U << record.lane);
  do {
    const auto at = turns_.take_front();
    auto& [queue, lane] = at->second;
    const std::size_t before = queue.bytes();
    const std::size_t taken = queue.take(room.subspan(record.bytes), record_max, record.frames);
    record.bytes += taken;
    if (load) load->on_frame(at->first, taken);
    bytes_ -= before - queue.bytes();
    if (!queue.empty()) {
      lane = record.lane;
      if (queue.has_begun()) busy_lanes_ |= 1U << lane;
      turns_.push_back(at);
      break;
    }
    release(at);
  } while (!empty() && !turns_.front()->second.queue.has_begun() && first_fits(room.size() - record.bytes));
  return record;
}

void FairQueue::trim() {
  if (!empty() || spares_.empty()) return;
  spares_.resize(1);
  spares_.front().mapped().queue.trim();
  if (turns_.capacity() > spare_backlogs_max) turns_ = {};
}

}  // namespace boato
