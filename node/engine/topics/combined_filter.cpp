// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/combined_filter.hpp"

#include <boato/compaction.hpp>

#include "overlay/interest/covers.hpp"
#include "overlay/interest/summariser.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr Duration summary_rebuilt_after = std::chrono::seconds{10};

}  // namespace

bool reads_every_event(const Feed& feed, const Contract& contract) {
  const SubscriptionState& subscription = feed.subscription();
  if (!subscription.reads_past()) return false;
  if (is_compacted(contract)) return true;
  return wire::is_decided(contract) ? subscription.options().from.kind() == Start::Kind::last
                                    : contract.order == Order::causal;
}

bool CombinedFilter::on_added(const TopicSubscriber& subscriber, const Contract& contract) {
  if (takes_all_) return false;
  const Predicate* filter = subscriber.filter();
  if (!filter || reads_every_event(*subscriber.feed, contract))
    summary_.reset();
  else if (summary_ && added_.size() <= predicate_bytes_max)
    added_ += (added_.empty() ? "(" : " OR (") + filter->text() + ")";
  return true;
}

void CombinedFilter::on_removed() {
  has_removed_ = true;
  takes_all_ = takes_all_ && !obstacle_.empty();
}

void CombinedFilter::report(Time now, PeerCore& core, TopicTag topic,
                            std::span<const TopicSubscriber> subscribers) {
  if (std::exchange(has_removed_, false) && is_inexact())
    rebuild_at_ = std::min(rebuild_at_, now + summary_rebuilt_after);
  if (now < rebuild_at_ && (takes_all_ || (summary_ && core.set_interest(now, topic, *summary_, added_))))
    return;
  rebuild(now, core, topic, subscribers);
}

void CombinedFilter::rebuild(Time now, PeerCore& core, TopicTag topic,
                             std::span<const TopicSubscriber> subscribers) {
  reset();
  const TopicRecord* record = core.directory().find(topic);
  std::vector<const Predicate*> filters;
  for (const TopicSubscriber& subscriber : subscribers) {
    filters.push_back(subscriber.filter());
    if (filters.back() && record && reads_every_event(*subscriber.feed, record->contract))
      obstacle_ =
          "a subscription reads the history of a causal or compacted topic, or the last values of a total "
          "order";
  }
  if (std::ranges::any_of(filters, [](const Predicate* filter) { return !filter || filter->takes_all(); })) {
    obstacle_.clear();
  } else if (obstacle_.empty()) {
    if (const std::string text = merged(filters); text != "TRUE")
      return static_cast<void>(core.set_interest(now, topic, text));
    auto summary = summarise(filters);
    if (summary) {
      summary_ = std::move(*summary);
      return static_cast<void>(core.set_interest(now, topic, *summary_, {}));
    }
    obstacle_ = summary.error();
  }
  takes_all_ = core.set_interest(now, topic, "TRUE").has_value();
}

}  // namespace boato
