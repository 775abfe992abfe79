// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/topic_load.hpp"

#include <boato/compaction.hpp>

#include "node/engine/delivery/compacted_part.hpp"
#include "node/engine/topics/peer_common.hpp"
#include "node/host/api/blocking.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/backup/single_topic.hpp"
#include "node/host/base/clock.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/origin.hpp"
#include "overlay/wire/target.hpp"

#include <thread>

namespace boato::backup {
namespace {

// It holds the events that only the real cursors keep alive, until those exist.
constexpr const char* holding_cursor = "boato-restore";
constexpr std::size_t open_names_max = 1024;

std::optional<TopicView> view_of_topic(const PeerCore& core, std::string_view name) {
  const TopicRecord* record = core.directory().find(name);
  return record ? core.topic(record->tag) : std::nullopt;
}

}  // namespace

// Peers of release 0.3.0 cannot use a log that begins later, so a few numbers are filled instead.
std::uint64_t first_number_for(const TopicContents& contents) {
  constexpr std::uint64_t fillers_max = 4096;
  if (is_compacted(contents.declaration.contract))
    return contents.last_number > contents.events.count + fillers_max ? contents.last_number + 1 : 1;
  const std::uint64_t first = contents.first_number > 0 ? contents.first_number : contents.last_number;
  return first > fillers_max ? first : 1;
}

// The last values go first and in batches of their own, so that the retention takes them first.
Result<void> TopicLoad::run(const InputFile& file, const RenameCursor& rename) {
  const auto load_value = [&](const Record& record, Extent) {
    const auto* value = std::get_if<LastValue>(&record);
    last_values_ += value ? 1U : 0U;
    return value ? add(value->stored) : Result<void>{};
  };
  const auto load = [&](const Record& record, Extent) -> Result<void> {
    if (const auto* stored = std::get_if<Stored>(&record)) return add(*stored);
    if (const auto* last = std::get_if<LastNumber>(&record))
      return checkpoint_ ? checkpoint_->finish(last->number) : fill_upto(last->number);
    const auto* cursor = std::get_if<Cursor>(&record);
    const std::string name = cursor ? rename(cursor->name) : "";
    return name.empty() ? Result<void>{} : set_cursor(name, cursor->next);
  };
  Result<void> done = begin();
  if (done) done = read_extent(file, contents_.last_values, load_value);
  if (done) done = window_.drain();
  if (done) done = read_extent(file, contents_.section, load);
  return done ? finish() : done;
}

Result<void> TopicLoad::begin() {
  const auto declared = declaration_of(job_.peer, topic_.name());
  if (!declared) return Error{Errc::conflict, "the topic was removed during the restore"};
  count_ = declared->first_number - 1;
  if (count_ > 0 && is_compacted(topic_.contract())) checkpoint_.emplace(job_.peer, topic_, contents_.purged);
  return topic_.contract().hold == Hold::cursors ? create_cursor(holding_cursor, Start::beginning())
                                                 : Result<void>{};
}

Result<const Topic*> TopicLoad::topic_named(std::string_view name) {
  if (name.empty()) return &topic_;
  if (const auto known = others_.find(name); known != others_.end()) return &known->second;
  if (others_.size() >= open_names_max) others_.clear();
  if (!topic_.name().ends_with('#') && !contents_.members.contains(name) &&
      !removed_members_.contains(std::string{name})) {
    if (is_known_name(job_.peer, name)) return &topic_;
    removed_members_.emplace(name);
  }
  auto opened = open_any_topic(job_.peer, name, Contract{.domain = topic_.name()});
  if (!opened) return opened.error();
  return &others_.emplace(name, std::move(*opened)).first->second;
}

Result<void> TopicLoad::publish(const Topic& topic, const wire::EventView& event, std::uint64_t keep_from,
                                const EventId& origin) {
  PublishOptions options{.room_within = stall_max, .keep_from = keep_from};
  wire::EventExt ext;
  if (!wire::decode_attributes(event.attributes, options.attributes) || !wire::decode_ext(event.ext, ext))
    return Error{Errc::bad_config, "the backup has an event with malformed attributes"};
  options.key = text(ext.key);
  options.content_type = ext.content_type;
  const bool for_some = (event.flags & wire::event_for_some) != 0;
  if (&topic == &topic_ && topic_.contract().hold == Hold::checkpoint && ext.keep_from <= count_ + 1)
    options.keep_from = std::max(keep_from, ext.keep_from);
  std::string origin_text;
  if (origin.seq > 0 && !wire::has_origin(options.attributes)) {
    origin_text = wire::origin_value(origin);
    options.attributes.push_back({wire::origin_attribute, std::string_view{origin_text}});
  }
  const auto send = [&] {
    return TopicAccess::republish(topic, event, options, for_some ? ext.target : Bytes{}, publish_waits());
  };
  auto sent = send();
  if (!sent && sent.error().code == Errc::too_large && !origin_text.empty()) {
    options.attributes.pop_back();
    ++without_origin_;
    sent = send();
  }
  if (sent) last_ = *sent;
  ++count_;
  if (const auto reported = job_.report(); !reported) return reported;
  return window_.add(std::move(sent));
}

Result<void> TopicLoad::publish_filler(const Topic& topic) {
  wire::EventView filler{.time_us = 1, .expiry_us = 2, .ext = {}, .attributes = {}, .payload = {}};
  // The readers of a compacted topic get no gap for a missing number, so there the filler is for nobody.
  std::array<std::byte, 96> encoded{};
  if (is_compacted(topic_.contract())) {
    wire::EventExt ext{{}, {}, {}, target_nobody()};
    if (count_ + 1 == contents_.purged) ext.content_type = purged_type;
    filler.expiry_us = 0;
    filler.flags = wire::event_for_some;
    filler.ext = Bytes{encoded}.first(*wire::encode_ext(ext, encoded));
  }
  return publish(topic, filler, 0);
}

// Nothing can be published to a prefix topic itself.
Result<void> TopicLoad::fill_upto(std::uint64_t number) {
  if (count_ >= number) return {};
  std::string name = topic_.name().ends_with('#') ? topic_.name() : "";
  if (!name.empty()) name.replace(name.size() - 1, 1, "expired");
  const auto topic = topic_named(name);
  if (!topic) return topic.error();
  // Fillers that share a batch with events would count towards the limits of the retention.
  const bool is_limited = topic_.contract().retain_count > 0 || topic_.contract().retain_bytes > 0;
  Result<void> done = is_limited ? window_.drain() : Result<void>{};
  while (done && count_ < number) done = publish_filler(**topic);
  return done && is_limited ? window_.drain() : done;
}

Result<void> TopicLoad::add(const Stored& stored) {
  ++job_.totals.events;
  if (checkpoint_) {
    const auto added = checkpoint_->add(stored);
    return added ? job_.report() : added;
  }
  if (stored.number > 0)
    if (auto filled = fill_upto(stored.number - 1); !filled) return filled;
  const auto topic = topic_named(stored.topic);
  if (!topic) return topic.error();
  const bool trims = !std::exchange(has_events_, true) && topic_.contract().hold == Hold::checkpoint &&
                     !is_compacted(topic_.contract()) && *topic == &topic_;
  return publish(**topic, queue::Message{stored.event}.view(), trims && stored.number > 1 ? stored.number : 0,
                 stored.id);
}

Result<void> TopicLoad::confirm() {
  if (auto drained = window_.drain(); !drained || !last_) return drained;
  const auto receipt = last_->wait(stall_max);
  if (!receipt) return receipt.error();
  if (receipt->number == 0 || receipt->number == count_) return {};
  return Error{Errc::conflict,
               "another publisher wrote to the topic during the restore, so its events have "
               "other sequence numbers"};
}

// A uniform topic gives its receipts before the commit, and a new cursor counts back from the last commit.
Result<void> TopicLoad::await_commit() {
  if (follower_) return {};
  auto subscription = job_.peer.subscribe(topic_.name(), {.all_partitions = false});
  if (!subscription) return subscription.error();
  follower_.emplace(std::move(*subscription));
  const PeerImpl& impl = PeerAccess::impl(job_.peer);
  const auto is_committed = [&] {
    const auto view = view_of_topic(impl.host->core(), topic_.name());
    return view && view->order && view->order->number >= count_;
  };
  for (const auto until = std::chrono::steady_clock::now() + stall_max;
       std::chrono::steady_clock::now() < until;) {
    if (impl.common->inbox.call(is_committed).value_or(false)) return {};
    if (const auto items = follower_->poll(std::chrono::milliseconds{5}); !items) return items.error();
  }
  return Error{Errc::timeout, "the replicas did not commit the events in time"};
}

// Without a log, a replica gives its history in the order of arrival. One that still lacked the restored
// events would place them after those that the outboxes send when the restore ends.
void TopicLoad::await_slow_replicas() {
  constexpr Duration poll_every = std::chrono::milliseconds{2};
  if (!last_ || wire::is_decided(topic_.contract())) return;
  const PeerImpl& impl = PeerAccess::impl(job_.peer);
  const auto awaits_replica = [&] {
    const auto view = view_of_topic(impl.host->core(), topic_.name());
    return view && view->awaits_replica;
  };
  for (; job_.replica_patience > Duration{} && impl.common->inbox.call(awaits_replica).value_or(false);
       job_.replica_patience -= poll_every)
    std::this_thread::sleep_for(poll_every);
}

Result<void> TopicLoad::create_cursor(const std::string& name, Start from) {
  auto subscription = job_.peer.subscribe(
      topic_.name(), {.from = from, .durable = name, .commit = Commit::manual, .all_partitions = false});
  if (!subscription) return subscription.error();
  for (const auto until = std::chrono::steady_clock::now() + stall_max;
       std::chrono::steady_clock::now() < until;) {
    const auto items = subscription->poll(std::chrono::milliseconds{200});
    if (!items) return items.error();
    for (const Item& item : *items) {
      const auto* status = std::get_if<Status>(&item);
      if (status && status->kind == Status::Kind::ready) return {};
      if (status && status->kind == Status::Kind::topic_refused)
        return Error{Errc::not_allowed, status->detail};
      if (status && status->kind == Status::Kind::fenced) return Error{Errc::fenced, status->detail};
    }
  }
  return Error{Errc::timeout, "the replicas did not store the cursor " + name + " in time"};
}

// Without a total order, the events are the last ones of this peer's stream.
Result<void> TopicLoad::set_cursor(const std::string& name, std::uint64_t next) {
  if (auto confirmed = confirm(); !confirmed) return confirmed;
  const std::uint64_t left = count_ + 1 - std::min(next + last_values_, count_ + 1);
  Start from = Start::number(next);
  if (!wire::is_total(topic_.contract().order)) {
    if (wire::is_decided(topic_.contract()))
      if (auto committed = await_commit(); !committed) return committed;
    from = left > 0 ? Start::events(left) : Start::now();
    if (last_ && !wire::is_decided(topic_.contract())) from = Start::number(last_->id().seq + 1 - left);
  }
  ++job_.totals.cursors;
  return create_cursor(name, from);
}

Result<void> TopicLoad::finish() {
  if (auto confirmed = confirm(); !confirmed) return confirmed;
  await_slow_replicas();
  for (const std::string& name : removed_members_)
    if (auto removed = remove_single_topic(job_.peer, name); !removed) return removed;
  return topic_.contract().hold == Hold::cursors
             ? forget_in_single_topic(job_.peer, topic_.name(), holding_cursor)
             : Result<void>{};
}

}  // namespace boato::backup
