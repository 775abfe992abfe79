// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/unread_events.hpp"

#include "node/engine/delivery/handed_events.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "node/engine/topics/peer_common.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>

namespace boato {

void UnreadEvents::watch(Subscription& subscription, std::int64_t id) {
  SubscriptionAccess::source(subscription)
      ->set_unread_test([self = shared_from_this(), id](const CarriedEvent& event) {
        const std::lock_guard lock{self->mutex_};
        self->forget_read();
        return std::ranges::any_of(self->runs_, [&](const Run& run) {
          return run.subscription == id && event.is_among({run.stream, run.first}, run.count);
        });
      });
}

void UnreadEvents::add(std::int64_t id, std::span<const Item> items) {
  const std::lock_guard lock{mutex_};
  const SharedBatch* previous = nullptr;
  std::uint64_t stream = 0;
  for (const Item& item : items) {
    const auto* event = std::get_if<Event>(&item);
    const SharedBatch* batch = event ? EventAccess::batch(*event) : nullptr;
    if (!batch) continue;
    if (std::exchange(previous, batch) != batch) stream = CarriedEvent::of(*batch->topic, event->id()).stream;
    const std::uint64_t seq = batch->first + EventAccess::index(*event);
    if (Run* last = runs_.empty() ? nullptr : &runs_.back();
        last && last->end == not_in_output && last->subscription == id && last->stream == stream &&
        last->first + last->count == seq)
      ++last->count;
    else
      runs_.push_back({id, stream, seq, 1});
  }
}

void UnreadEvents::on_output(std::size_t unsent) {
  const std::lock_guard lock{mutex_};
  if (runs_.empty() || runs_.back().end != not_in_output) return;
  for (auto run = runs_.rbegin(); run != runs_.rend() && run->end == not_in_output; ++run)
    run->end = sent_ + unsent;
  forget_read();
}

void UnreadEvents::on_sent(std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  sent_ += bytes;
}

void UnreadEvents::close() {
  const std::lock_guard lock{mutex_};
  socket_ = -1;
  runs_.clear();
}

// The kernel counts its own overhead too, so the result is exact only when the client has read everything.
// A client that keeps up is in that state before most writes.
void UnreadEvents::forget_read() {
  int unread = 0;
  if (runs_.empty() || runs_.front().end > sent_) return;
  if (socket_ < 0 || ::ioctl(socket_, SIOCOUTQ, &unread) != 0) unread = 0;
  const std::uint64_t read = sent_ - std::min(sent_, static_cast<std::uint64_t>(unread));
  while (!runs_.empty() && runs_.front().end <= read) runs_.pop_front();
}

}  // namespace boato
