// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/partitioned_source.hpp"

#include "node/host/api/subscribing.hpp"
#include "node/host/delivery/subscription_state.hpp"
#include "node/host/queues/lease_feed.hpp"
#include "node/host/topics/known_partitions.hpp"
#include "overlay/wire/contract.hpp"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>

namespace boato {

PartitionedSource::PartitionedSource(std::string name, SubscribeOptions options, Handler handler)
    : PartitionFollower{std::move(name)},
      options_{std::move(options)},
      handler_{handler ? std::make_shared<const Handler>(std::move(handler)) : nullptr} {}

ApiCall<void> PartitionedSource::start(PeerCommon& peer) {
  const PeerCore& core = peer.host->core();
  const PartitionLayout layout = known_partitions(core, name());
  const bool knew_directory = core.directory().compared() && !core.self().is_leaf();
  Result<void> started;
  if (layout.count > 0) {
    paused_ = true;  // no handler runs unless all partitions can be subscribed
    started = co_await follow(peer, layout, Duration{0});
    if (started) resume();
  } else {
    parts_.push_back({name()});
    started = co_await subscribe_part(peer, 0, options_.from);
  }
  knew_partitions_ = layout.count > 0 || is_declared_topic(core, name()) || knew_directory;
  has_started_ = true;
  co_return started;
}

// All events of a partition that is younger than the subscription are new. A cursor or a group may be older
// than any added partition.
Start PartitionedSource::start_in(const PeerCore& core, const TopicRecord* partition, bool added) const {
  if (!partition || options_.optimistic) return options_.from;
  // The subscription has waited in an implicit topic. A creator dates its record after all that it knows.
  const TopicRecord* former = core.directory().find(name());
  const bool has_waited = former && (former->creator == core.self().id || core.topic_ready(former->tag)) &&
                          partition->created_us > former->created_us;
  const bool is_younger = knew_partitions_ || (has_started_ && has_waited);
  const bool has_cursor = !options_.durable.empty() || !options_.group.empty();
  if (!is_younger && !(added && has_cursor)) return options_.from;
  if (partition->contract.durability == Durability::disk) return Start::beginning();
  if (!wire::is_total(partition->contract.order)) return options_.from;
  return options_.group.empty() ? Start::number(1) : Start::beginning();
}

ApiCall<void> PartitionedSource::follow(PeerCommon& peer, PartitionLayout layout, Duration) {
  std::vector<std::pair<std::size_t, Start>> missing;
  {
    const std::lock_guard lock{mutex_};
    if (layout.split && !parts_.empty() && parts_.front().topic == name()) parts_.front().counts = false;
    const TopicRecord* record = nullptr;  // a partition whose record is on its way is like the one before it
    for (std::uint32_t index = 0; index < layout.count; ++index) {
      const std::string topic = layout.name_of(name(), index);
      if (const TopicRecord* own = peer.host->core().directory().find(topic)) record = own;
      auto part = std::ranges::find(parts_, topic, &Part::topic);
      if (part == parts_.end()) part = parts_.insert(part, Part{topic});
      if (!part->source)
        missing.emplace_back(static_cast<std::size_t>(part - parts_.begin()),
                             start_in(peer.host->core(), record, index >= layout.original));
    }
    partitioned_ = true;
  }
  for (const auto& part : missing) {
    if (cancelled_) break;
    const auto subscribed = co_await subscribe_part(peer, part.first, part.second);
    if (subscribed) continue;
    const Errc code = subscribed.error().code;
    if (!has_started_ || code == Errc::timeout || code == Errc::no_quorum) co_return subscribed;
    report_failure(peer, subscribed.error());
    break;
  }
  co_return {};
}

void PartitionedSource::report_failure(PeerCommon& peer, const Error& error) {
  if (handler_) {
    // The first part hands it out, so that the handler never runs twice at a time.
    const Source first = sources(false).front();
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = name();
    status.detail = error.detail;
    if (auto* feed = dynamic_cast<LeaseFeed*>(first.get())) feed->tell(status);
    if (auto* state = dynamic_cast<SubscriptionState*>(first.get())) {
      state->tell(status);
      peer.host->topics().schedule(state);
    }
    return;
  }
  const std::lock_guard lock{mutex_};
  failure_ = error;
  ::eventfd_write(poll_fd_, 1);
}

ApiCall<void> PartitionedSource::subscribe_part(PeerCommon& peer, std::size_t index, Start from) {
  SubscribeOptions options = options_;
  options.from = from;
  options.all_partitions = !partitioned_;
  Handler handler;
  if (handler_)
    handler = [user = handler_, weak = weak_from_this(), index](const Item& item) {
      if (!std::holds_alternative<Status>(item)) return (*user)(item);
      Status status = std::get<Status>(item);
      if (const auto self = weak.lock(); self && self->merge(index, status)) (*user)(status);
    };
  auto subscription =
      co_await subscribe_call(peer, parts_[index].topic, std::move(options), std::move(handler));
  if (!subscription) co_return subscription.error();
  const Source source = SubscriptionAccess::release(std::move(*subscription));
  if (poll_fd_ >= 0) source->share_poll_fd(poll_fd_);
  if (index == 0) poll_fd_ = source->poll_fd();
  {
    const std::lock_guard lock{mutex_};
    parts_[index].source = source;
    if (paused_) source->pause();
  }
  if (cancelled_) source->cancel();
  co_return {};
}

std::vector<PartitionedSource::Source> PartitionedSource::sources(bool only_counted) const {
  const std::lock_guard lock{mutex_};
  std::vector<Source> all;
  for (const Part& part : parts_)
    if (part.source && (part.counts || !only_counted)) all.push_back(part.source);
  return all;
}

bool PartitionedSource::merge(std::size_t index, Status& status) {
  const std::lock_guard lock{mutex_};
  if (!parts_[index].counts) return false;
  if (status.kind != Status::Kind::ready && status.kind != Status::Kind::live) return true;
  bool Part::*reached = status.kind == Status::Kind::ready ? &Part::ready : &Part::live;
  if (std::exchange(parts_[index].*reached, true) || !partitioned_) return true;
  status.topic = name();
  return std::ranges::all_of(parts_, [&](const Part& part) { return part.*reached || !part.counts; });
}

void PartitionedSource::merge_polled(std::size_t index, ItemSource& source, std::vector<Item>& items) {
  const bool holds_back = starting_ && partitioned_;
  for (auto at = items.begin(); at != items.end();) {
    auto* status = std::get_if<Status>(&*at);
    const bool stays = !status || merge(index, *status);
    if (!stays && holds_back && status->kind == Status::Kind::ready) source.pause();
    at = stays ? std::next(at) : items.erase(at);
  }
  if (!items.empty() && starting_.exchange(false) && holds_back && !paused_) resume();
}

// The items of one call come from one part. The parts take turns.
Result<std::vector<Item>> PartitionedSource::poll_parts(std::size_t items_max) {
  std::unique_lock lock{mutex_};
  std::optional<Error> error = failure_;
  const Source previous = parts_[turn_].source;
  if (partitioned_ && previous && options_.commit == Commit::after &&
      !(options_.durable.empty() && options_.group.empty()))
    static_cast<void>(previous->commit(std::nullopt, Duration{0}));
  for (std::size_t left = parts_.size(); left > 0; --left) {
    const std::size_t index = turn_ = (turn_ + 1) % parts_.size();
    const Source source = parts_[index].source;
    if (!source) continue;
    lock.unlock();
    auto items = source->poll(Duration{0}, starting_ && partitioned_ ? 1 : items_max);
    if (items) merge_polled(index, *source, *items);
    // A closed peer still hands out what the other parts hold.
    if (items ? !items->empty() : items.error().code != Errc::closed) return items;
    if (!items) error = items.error();
    lock.lock();
  }
  if (error) return *error;
  return std::vector<Item>{};
}

Result<std::vector<Item>> PartitionedSource::poll(Duration within, std::size_t items_max) {
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  for (bool woken = false;;) {
    auto items = poll_parts(items_max);
    // Commit::before gives a timeout while the replicas are slow.
    if (items ? !items->empty() : items.error().code != Errc::timeout) return items;
    const auto left = std::chrono::nanoseconds{deadline - std::chrono::steady_clock::now()}.count();
    if (left <= 0 || (woken && (paused_ || items_max == 0))) return items;
    const timespec wait{left / std::nano::den, left % std::nano::den};
    pollfd polled{poll_fd_, POLLIN, 0};
    woken = items && ::ppoll(&polled, 1, &wait, nullptr) > 0;
  }
}

Result<void> PartitionedSource::commit(const std::optional<EventId>& upto, Duration within) {
  const std::vector<Source> all = sources(true);
  if (all.size() == 1) return all.front()->commit(upto, within);
  if (upto && *upto != EventId{})
    return Error{Errc::not_allowed, name() + " has partitions: commit an event with its topic and its id"};
  // The first round fixes the positions, before the second one waits.
  for (const Source& source : all)
    if (auto taken = source->commit(upto, Duration{0}); !taken) return taken;
  for (const Source& source : all)
    if (auto saved = source->commit(EventId{}, within); !saved) return saved;
  return {};
}

Result<void> PartitionedSource::commit_in(std::string_view topic, const EventId& upto, Duration within) {
  std::unique_lock lock{mutex_};
  const auto part = std::ranges::find(parts_, topic, &Part::topic);
  const Source source = part == parts_.end() ? nullptr : part->source;
  lock.unlock();
  return source ? source->commit(upto, within) : commit(upto, within);
}

Result<void> PartitionedSource::seek(Start to, Duration within) {
  {
    const std::lock_guard lock{mutex_};
    for (Part& part : parts_) part.live = false;
  }
  for (const Source& source : sources(true))
    if (auto moved = source->seek(to, within); !moved) return moved;
  return {};
}

void PartitionedSource::pause() {
  paused_ = true;
  for (const Source& source : sources(false)) source->pause();
}

void PartitionedSource::resume() {
  paused_ = false;
  for (const Source& source : sources(false)) source->resume();
}

void PartitionedSource::cancel() {
  cancelled_ = true;
  for (const Source& source : sources(false)) source->cancel();
}

}  // namespace boato
