// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/topic_load.hpp"

#include <boato/compaction.hpp>

#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/delivery/compacted_part.hpp"
#include "node/host/topics/peer_common.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

namespace boato::backup {
namespace {

// It holds the events that only the real cursors keep alive, until those exist.
constexpr const char* holding_cursor = "boato-restore";
constexpr std::size_t open_names_max = 1024;

}  // namespace

Result<void> TopicLoad::begin() {
  return topic_.contract().hold == Hold::cursors ? create_cursor(holding_cursor, Start::beginning())
                                                 : Result<void>{};
}

Result<const Topic*> TopicLoad::topic_named(std::string_view name) {
  if (name.empty()) return &topic_;
  if (const auto known = others_.find(name); known != others_.end()) return &known->second;
  if (others_.size() >= open_names_max) others_.clear();
  auto opened = open_any_topic(job_.peer, name, Contract{.domain = topic_.name()});
  if (!opened) return opened.error();
  return &others_.emplace(name, std::move(*opened)).first->second;
}

Result<void> TopicLoad::publish(const Topic& topic, const wire::EventView& event, std::uint64_t keep_from) {
  PublishOptions options{.room_within = stall_max, .keep_from = keep_from};
  wire::EventExt ext;
  if (!wire::decode_attributes(event.attributes, options.attributes) || !wire::decode_ext(event.ext, ext))
    return Error{Errc::bad_config, "the backup has an event with malformed attributes"};
  options.key = text(ext.key);
  options.content_type = ext.content_type;
  const bool for_some = (event.flags & wire::event_for_some) != 0;
  auto sent = TopicAccess::republish(topic, event, options, for_some ? ext.target : Bytes{});
  if (sent) last_ = *sent;
  ++count_;
  if (const auto reported = job_.report(); !reported) return reported;
  return window_.add(std::move(sent));
}

// Nothing can be published to a prefix topic itself.
Result<void> TopicLoad::fill_upto(std::uint64_t number) {
  if (count_ >= number) return {};
  std::string name = topic_.name().ends_with('#') ? topic_.name() : "";
  if (!name.empty()) name.replace(name.size() - 1, 1, "expired");
  const auto topic = topic_named(name);
  if (!topic) return topic.error();
  wire::EventView filler{.time_us = 1, .expiry_us = 2, .ext = {}, .attributes = {}, .payload = {}};
  // The readers of a compacted topic get no gap for a missing number, so there the filler is for nobody.
  std::array<std::byte, 32> ext{};
  if (is_compacted(topic_.contract())) {
    filler.expiry_us = 0;
    filler.flags = wire::event_for_some;
    filler.ext = Bytes{ext}.first(*wire::encode_ext({{}, {}, {}, target_nobody()}, ext));
  }
  while (count_ < number)
    if (auto sent = publish(**topic, filler, 0); !sent) return sent;
  return {};
}

Result<void> TopicLoad::add(const Stored& stored) {
  if (stored.number > 0)
    if (auto filled = fill_upto(stored.number - 1); !filled) return filled;
  const auto topic = topic_named(stored.topic);
  if (!topic) return topic.error();
  const bool trims = !std::exchange(has_events_, true) && topic_.contract().hold == Hold::checkpoint &&
                     !is_compacted(topic_.contract());
  ++job_.totals.events;
  return publish(**topic, queue::Message{stored.event}.view(),
                 trims && stored.number > 1 ? stored.number : 0);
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
  auto subscription = job_.peer.subscribe(topic_.name(), SubscribeOptions{});
  if (!subscription) return subscription.error();
  follower_.emplace(std::move(*subscription));
  const PeerImpl& impl = PeerAccess::impl(job_.peer);
  const auto is_committed = [&] {
    const PeerCore& core = impl.host->core();
    const TopicRecord* record = core.directory().find(topic_.name());
    const auto view = record ? core.topic(record->tag) : std::nullopt;
    return view && view->order && view->order->number >= count_;
  };
  for (const auto until = std::chrono::steady_clock::now() + stall_max;
       std::chrono::steady_clock::now() < until;) {
    if (impl.common->inbox.call(is_committed).value_or(false)) return {};
    if (const auto items = follower_->poll(std::chrono::milliseconds{5}); !items) return items.error();
  }
  return Error{Errc::timeout, "the replicas did not commit the events in time"};
}

Result<void> TopicLoad::create_cursor(const std::string& name, Start from) {
  auto subscription =
      job_.peer.subscribe(topic_.name(), {.from = from, .durable = name, .commit = Commit::manual});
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
    }
  }
  return Error{Errc::timeout, "the replicas did not store the cursor " + name + " in time"};
}

// Without a total order, the events are the last ones of this peer's stream.
Result<void> TopicLoad::set_cursor(const std::string& name, std::uint64_t next) {
  if (auto confirmed = confirm(); !confirmed) return confirmed;
  const std::uint64_t left = count_ + 1 - std::min(next, count_ + 1);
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
  return topic_.contract().hold == Hold::cursors ? job_.peer.forget(topic_.name(), holding_cursor)
                                                 : Result<void>{};
}

}  // namespace boato::backup
