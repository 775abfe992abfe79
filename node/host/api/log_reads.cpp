// SPDX-License-Identifier: Apache-2.0
// Topic::read and Topic::bounds. Each uses a short subscription to the topic's history.
#include <boato/topic.hpp>

#include "node/host/api/subscribing.hpp"
#include "node/host/host.hpp"
#include "node/util/units.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

namespace boato {
namespace {

using ReadDeadline = std::chrono::steady_clock::time_point;

// The history is read by number, so a start at 1 also reports the numbers that are gone.
void add_to_page(LogPage& page, const std::string& topic, const Item& item) {
  const auto* event = std::get_if<Event>(&item);
  const auto* gap = std::get_if<Gap>(&item);
  if (!event && !gap) return;
  const std::uint64_t first = event ? event->number() : gap->first;
  if (page.next > 0 && first > page.next)
    page.gaps.push_back({topic, std::nullopt, page.next, first - 1, Gap::Reason::expired});
  page.next = (event ? first : gap->last) + 1;
  if (event)
    page.events.push_back(*event);
  else if (gap->reason != Gap::Reason::not_for_you)
    page.gaps.push_back(*gap);
}

Result<LogPage> read_page(const std::shared_ptr<TopicHandle>& handle, Start from, std::size_t bytes_max,
                          ReadDeadline deadline) {
  if (!handle || handle->gone) return Error{Errc::closed, "this topic handle is closed"};
  if (!wire::is_total(handle->contract().order))
    return Error{Errc::not_allowed, handle->name + " has no sequence numbers: it needs a total order"};
  // A subscription would create a removed topic again.
  if (!handle->peer->inbox
           .call([&] { return handle->peer->host->core().directory().find(handle->tag) != nullptr; })
           .value_or(false))
    return Error{Errc::closed, handle->name + " was removed, or the peer is closed"};
  SubscribeOptions options;
  options.from = from;
  options.show_filtered = true;
  auto subscription = start_subscription(handle->peer, handle->name, std::move(options));
  if (!subscription) return subscription.error();
  LogPage page;
  if (from.kind() == Start::Kind::number) page.next = from.value();
  for (std::size_t bytes = 0; std::chrono::steady_clock::now() < deadline;) {
    const auto items =
        subscription->poll(std::chrono::ceil<Duration>(deadline - std::chrono::steady_clock::now()));
    if (!items) return items.error();
    for (const Item& item : *items) {
      if (const auto* status = std::get_if<Status>(&item)) {
        if (status->kind == Status::Kind::no_quorum) return Error{Errc::no_quorum, status->detail};
        if (status->kind == Status::Kind::topic_refused) return Error{Errc::not_allowed, status->detail};
        page.end = status->kind == Status::Kind::live;
      }
      add_to_page(page, handle->name, item);
      if (const auto* event = std::get_if<Event>(&item)) bytes += event->payload().size();
      if (page.end || (!page.events.empty() && bytes >= bytes_max)) return page;
    }
  }
  return Error{Errc::timeout, "the replicas of " + handle->name + " did not answer in time"};
}

OrderView order_of(const TopicHandle& handle) {
  const auto view = handle.peer->inbox.call([&] { return handle.peer->host->core().topic(handle.tag); });
  return view && *view ? (*view)->order.value_or(OrderView{}) : OrderView{};
}

}  // namespace

Result<LogPage> Topic::read(std::uint64_t first, std::size_t bytes_max, Duration within) const {
  constexpr std::uint64_t highest = std::uint64_t{1} << 62;
  return read_page(current(handle_), Start::number(std::clamp<std::uint64_t>(first, 1, highest)), bytes_max,
                   std::chrono::steady_clock::now() + bounded(within));
}

Result<LogBounds> Topic::bounds(std::optional<WallTime> time, Duration within) const {
  const ReadDeadline deadline = std::chrono::steady_clock::now() + bounded(within);
  const std::shared_ptr<TopicHandle>& handle = current(handle_);
  auto oldest = read_page(handle, Start::number(1), 0, deadline);
  if (!oldest) return oldest.error();
  // This peer may not have heard the newest numbers yet.
  const auto newest = read_page(handle, Start::number(std::max(order_of(*handle).number + 1, oldest->next)),
                                std::numeric_limits<std::size_t>::max(), deadline);
  if (!newest) return newest.error();
  // An empty page stands for the end of the log only if it was read after the end.
  if (oldest->events.empty() && newest->next > oldest->next)
    oldest = read_page(handle, Start::number(1), 0, deadline);
  if (!oldest) return oldest.error();
  const auto timed = time ? read_page(handle, Start::time(*time), 0, deadline) : LogPage{};
  if (!timed) return timed.error();
  const auto first_of = [&](const LogPage& page) {
    return page.events.empty() ? newest->next : std::min(page.events.front().number(), newest->next);
  };
  return LogBounds{first_of(*oldest), newest->next - 1, order_of(*handle).floor.checkpoint,
                   time ? first_of(*timed) : 0};
}

}  // namespace boato
