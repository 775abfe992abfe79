// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/partitioned_source.hpp"

#include "node/engine/api/subscribing.hpp"
#include "node/engine/delivery/subscription_state.hpp"
#include "node/engine/queues/lease_feed.hpp"
#include "node/engine/topics/known_partitions.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {

PartitionedSource::PartitionedSource(std::string name, SubscribeOptions options, Handler handler)
    : PartitionFollower{std::move(name)},
      options_{std::move(options)},
      handler_{handler ? std::make_shared<const Handler>(std::move(handler)) : nullptr} {}

ApiCall<void> PartitionedSource::start(PeerCommon& common) {
  const PeerCore& core = common.engine->core();
  const PartitionLayout layout = known_partitions(core, name());
  called_at_ = common.engine->now();
  const bool knew_directory =
      core.directory().compared() && !core.self().is_leaf() && !core.is_out_of_touch(called_at_);
  Result<void> started;
  if (layout.count > 0) {
    paused_ = true;  // no handler runs unless all partitions can be subscribed
    started = co_await follow(common, layout, Duration{0});
    if (started) resume();
  } else {
    parts_.push_back({name()});
    started = co_await subscribe_part(common, 0, options_.from);
  }
  knew_partitions_ = layout.count > 0 || is_declared_topic(core, name()) || knew_directory;
  has_started_ = true;
  co_return started;
}

// All events of a partition that is younger than the subscription are new. A cursor or a group may be older
// than any added partition.
Start PartitionedSource::start_in(Engine& engine, const TopicRecord* partition, bool added) const {
  const PeerCore& core = engine.core();
  if (!partition || options_.optimistic) return options_.from;
  // The subscription has waited in an implicit topic. A creator dates its record after all that it knows.
  const TopicRecord* former = core.directory().find(name());
  const auto* plain =
      parts_.empty() ? nullptr : dynamic_cast<const SubscriptionState*>(parts_.front().source.get());
  const Feed* feed = engine.topics().subscriptions().find_feed(plain);
  const bool has_waited = former && !(feed && feed->opened_blind) &&
                          (former->creator == core.self().id || core.topic_ready(former->tag)) &&
                          partition->created_us > former->created_us;
  const bool is_younger = knew_partitions_ || (has_started_ && has_waited);
  const bool has_cursor = !options_.durable.empty() || !options_.group.empty();
  if (!is_younger && !(added && has_cursor)) return options_.from;
  if (partition->contract.durability == Durability::disk) return Start::beginning();
  if (!wire::is_total(partition->contract.order)) return options_.from;
  return options_.group.empty() ? Start::number(1) : Start::beginning();
}

ApiCall<void> PartitionedSource::follow(PeerCommon& common, PartitionLayout layout, Duration) {
  std::vector<std::pair<std::size_t, Start>> missing;
  {
    const std::lock_guard lock{mutex_};
    if (layout.split && !parts_.empty() && parts_.front().topic == name()) parts_.front().counts = false;
    const TopicRecord* record = nullptr;  // a partition whose record is on its way is like the one before it
    for (std::uint32_t index = 0; index < layout.count; ++index) {
      const std::string topic = layout.name_of(name(), index);
      if (const TopicRecord* own = common.engine->core().directory().find(topic)) record = own;
      auto part = std::ranges::find(parts_, topic, &Part::topic);
      if (part == parts_.end()) part = parts_.insert(part, Part{topic});
      if (!part->source)
        missing.emplace_back(static_cast<std::size_t>(part - parts_.begin()),
                             start_in(*common.engine, record, index >= layout.original));
    }
    partitioned_ = true;
  }
  for (const auto& part : missing) {
    if (cancelled_) break;
    const auto subscribed = co_await subscribe_part(common, part.first, part.second);
    if (subscribed) continue;
    const Errc code = subscribed.error().code;
    if (!has_started_ || code == Errc::timeout || code == Errc::no_quorum) co_return subscribed;
    report_failure(common, subscribed.error());
    break;
  }
  co_return {};
}

void PartitionedSource::report_failure(PeerCommon& common, const Error& error) {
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
      common.engine->topics().schedule(state);
    }
    return;
  }
  const std::lock_guard lock{mutex_};
  failure_ = error;
  if (flag_) flag_->raise();
}

ApiCall<void> PartitionedSource::subscribe_part(PeerCommon& common, std::size_t index, Start from) {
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
  auto subscription = co_await subscribe_call(common, parts_[index].topic, std::move(options),
                                              std::move(handler), called_at_);
  if (!subscription) co_return subscription.error();
  const Source source = SubscriptionAccess::release(std::move(*subscription));
  if (flag_) source->set_flag(flag_);
  if (index == 0) flag_ = source->flag();
  {
    const std::lock_guard lock{mutex_};
    parts_[index].source = source;
    if (is_unread_) source->set_unread_test(is_unread_);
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
Result<std::vector<Item>> PartitionedSource::take_items(std::size_t items_max) {
  std::unique_lock lock{mutex_};
  std::optional<Error> error = failure_;
  const Source previous = parts_[turn_].source;
  if (partitioned_ && previous && options_.commit == Commit::after &&
      !(options_.durable.empty() && options_.group.empty()))
    static_cast<void>(previous->commit(std::nullopt));
  for (std::size_t left = parts_.size(); left > 0; --left) {
    const std::size_t index = turn_ = (turn_ + (std::exchange(holds_back_, false) ? 0 : 1)) % parts_.size();
    const Source source = parts_[index].source;
    if (!source) continue;
    lock.unlock();
    auto items = source->take_items(starting_ && partitioned_ ? 1 : items_max);
    if (items) merge_polled(index, *source, *items);
    if (!items && items.error().code == Errc::would_block) {
      lock.lock();
      holds_back_ = true;
      return items;
    }
    // A closed peer still hands out what the other parts hold.
    if (items ? !items->empty() : items.error().code != Errc::closed) return items;
    if (!items) error = items.error();
    lock.lock();
  }
  if (error) return *error;
  return std::vector<Item>{};
}

ApiCall<void> PartitionedSource::commit_ahead() {
  const Source holding = [this] {
    const std::lock_guard lock{mutex_};
    return holds_back_ ? parts_[turn_].source : nullptr;
  }();
  if (!holding) co_return {};
  const auto stored = co_await holding->commit_ahead();
  const std::lock_guard lock{mutex_};
  if (!stored) holds_back_ = false;  // One partition without a quorum must not stop the others.
  co_return stored;
}

Result<void> PartitionedSource::commit(const std::optional<EventId>& upto) {
  const std::vector<Source> all = sources(true);
  if (all.size() != 1 && upto && *upto != EventId{})
    return Error{Errc::not_allowed, name() + " has partitions: commit an event with its topic and its id"};
  for (const Source& source : all)
    if (auto taken = source->commit(upto); !taken) return taken;
  return {};
}

ApiCall<void> PartitionedSource::store_commit(Duration within) {
  const std::vector<Source> all = sources(true);
  for (const Source& source : all) {
    const auto saved = co_await source->store_commit(within);
    if (!saved) co_return saved;
  }
  co_return {};
}

std::shared_ptr<ItemSource> PartitionedSource::partition(std::string_view topic) const {
  const std::lock_guard lock{mutex_};
  const auto found = std::ranges::find(parts_, topic, &Part::topic);
  return found == parts_.end() ? nullptr : found->source;
}

ApiCall<void> PartitionedSource::seek(Start to, Duration within, std::thread::id caller) {
  {
    const std::lock_guard lock{mutex_};
    for (Part& each : parts_) each.live = false;
  }
  const std::vector<Source> all = sources(true);
  for (const Source& source : all) {
    const auto moved = co_await source->seek(to, within, caller);
    if (!moved) co_return moved;
  }
  co_return {};
}

void PartitionedSource::set_unread_test(const UnreadTest& test) {
  const std::lock_guard lock{mutex_};
  is_unread_ = test;
  for (const Part& part : parts_)
    if (part.source) part.source->set_unread_test(test);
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
