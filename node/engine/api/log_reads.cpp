// SPDX-License-Identifier: Apache-2.0
// Topic::read and Topic::bounds. Each uses a short subscription to the topic's history.
#include <boato/topic.hpp>

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic.hpp"
#include "node/util/units.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <limits>

namespace boato {
namespace {

Error closed_for_reading() { return {Errc::closed, "this topic handle is closed"}; }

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

ApiCall<LogPage> fill_page(const TopicHandle& topic, Subscription& history, std::uint64_t first,
                           std::size_t bytes_max, Time deadline) {
  Engine& engine = *topic.peer->engine;
  LogPage page;
  page.next = first;
  Result<std::vector<Item>> items{Errc::timeout};
  const auto arrived = [&] {
    items = SubscriptionAccess::source(history)->take_items(256);
    return !items || !items->empty();
  };
  for (std::size_t bytes = 0; engine.now() < deadline;) {
    co_await engine.calls().until(arrived, deadline);
    if (!items) co_return items.error();
    for (const Item& item : *items) {
      if (const auto* status = std::get_if<Status>(&item)) {
        if (status->kind == Status::Kind::no_quorum) co_return Error{Errc::no_quorum, status->detail};
        if (status->kind == Status::Kind::topic_refused) co_return Error{Errc::not_allowed, status->detail};
        page.end = status->kind == Status::Kind::live;
      }
      add_to_page(page, topic.name, item);
      if (const auto* event = std::get_if<Event>(&item)) bytes += event->payload().size();
      if (page.end || (!page.events.empty() && bytes >= bytes_max)) co_return std::move(page);
    }
  }
  co_return Error{Errc::timeout, "the replicas of " + topic.name + " did not answer in time"};
}

ApiCall<LogPage> read_page(const TopicHandle& topic, Start from, std::size_t bytes_max, Time deadline) {
  Engine& engine = *topic.peer->engine;
  if (topic.gone) co_return closed_for_reading();
  if (!wire::is_total(topic.contract().order))
    co_return Error{Errc::not_allowed, topic.name + " has no sequence numbers: it needs a total order"};
  // A subscription would create a removed topic again.
  if (engine.core().directory().find(topic.tag) == nullptr)
    co_return Error{Errc::closed, topic.name + " was removed, or the peer is closed"};
  SubscribeOptions options;
  options.from = from;
  options.show_filtered = true;
  auto history = start_subscription(*topic.peer, topic.name, std::move(options));
  if (!history) co_return history.error();
  const std::uint64_t first = from.kind() == Start::Kind::number ? from.value() : 0;
  auto page = co_await fill_page(topic, *history, first, bytes_max, deadline);
  // The reader is closed at once, so that the next read does not count as a second one.
  engine.topics().unsubscribe(engine.now(), &SubscriptionAccess::state(*history));
  co_return std::move(page);
}

OrderView order_of(const TopicHandle& handle) {
  const auto view = handle.peer->engine->core().topic(handle.tag);
  return view ? view->order.value_or(OrderView{}) : OrderView{};
}

}  // namespace

void Topic::read_async(std::uint64_t first, std::size_t bytes_max, Duration within,
                       Completion<LogPage> done) const {
  if (auto error = check_one_log(*this)) return complete_at_once(done, *error);
  start_call(*handle_->peer, read_call(handle_, first, bytes_max, within), std::move(done));
}

void Topic::bounds_async(std::optional<WallTime> time, Duration within, Completion<LogBounds> done) const {
  if (auto error = check_one_log(*this)) return complete_at_once(done, *error);
  start_call(*handle_->peer, bounds_call(handle_, time, within), std::move(done));
}

std::optional<Error> check_one_log(const Topic& topic) {
  const auto& handle = TopicAccess::handle(topic);
  if (!handle) return closed_for_reading();
  if (handle->name == topic.name()) return std::nullopt;
  return Error{Errc::not_allowed, topic.name() + " has partitions with their own numbers: open each, from " +
                                      topic.name() + "/0 on"};
}

ApiCall<LogPage> read_call(std::shared_ptr<TopicHandle> handle, std::uint64_t first, std::size_t bytes_max,
                           Duration within) {
  constexpr std::uint64_t highest = std::uint64_t{1} << 62;
  const Start from = Start::number(std::clamp<std::uint64_t>(first, 1, highest));
  co_return co_await read_page(*current(handle), from, bytes_max, deadline_after(*handle->peer, within));
}

ApiCall<LogBounds> bounds_call(std::shared_ptr<TopicHandle> handle, std::optional<WallTime> time,
                               Duration within) {
  const TopicHandle& topic = *current(handle);
  const Time deadline = deadline_after(*topic.peer, within);
  auto oldest = co_await read_page(topic, Start::number(1), 0, deadline);
  if (!oldest) co_return oldest.error();
  // This peer may not have heard the newest numbers yet.
  const Start unheard = Start::number(std::max(order_of(topic).number + 1, oldest->next));
  const auto newest = co_await read_page(topic, unheard, std::numeric_limits<std::size_t>::max(), deadline);
  if (!newest) co_return newest.error();
  // An empty page stands for the end of the log only if it was read after the end.
  if (oldest->events.empty() && newest->next > oldest->next)
    oldest = co_await read_page(topic, Start::number(1), 0, deadline);
  if (!oldest) co_return oldest.error();
  const auto first_of = [&](const LogPage& page) {
    return page.events.empty() ? newest->next : std::min(page.events.front().number(), newest->next);
  };
  std::uint64_t at_time = 0;
  if (time) {
    const auto timed = co_await read_page(topic, Start::time(*time), 0, deadline);
    if (!timed) co_return timed.error();
    at_time = first_of(*timed);
  }
  co_return LogBounds{first_of(*oldest), newest->next - 1, order_of(topic).floor.checkpoint, at_time};
}

}  // namespace boato
