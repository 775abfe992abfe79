// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/delivery_tally.hpp"

#include <algorithm>
#include <chrono>

namespace boato::sim {

Duration DeliveryTally::Account::complete_after() const {
  const auto last = std::find_if(missing.rbegin(), missing.rend(), [](std::int32_t n) { return n > 0; });
  return std::chrono::seconds{missing.rend() - last};
}

std::int32_t& DeliveryTally::missing(std::size_t subscription, Time published) {
  if (accounts_.size() <= subscription) accounts_.resize(subscription + 1);
  std::vector<std::int32_t>& seconds = accounts_[subscription].missing;
  const auto second = static_cast<std::size_t>((published - from_) / std::chrono::seconds{1});
  if (seconds.size() <= second) seconds.resize(second + 1);
  return seconds[second];
}

void DeliveryTally::on_published(Time now) { events_ += covers(now) ? 1 : 0; }

void DeliveryTally::on_expected(Time now, std::size_t subscription) {
  if (!covers(now)) return;
  ++missing(subscription, now);
  ++accounts_[subscription].expected;
}

void DeliveryTally::on_delivered(Time published, Time now, std::size_t subscription, unsigned hops) {
  if (!covers(published)) return;
  --missing(subscription, published);
  ++accounts_[subscription].delivered;
  latency_us_.add(static_cast<std::uint64_t>((now - published).count()));
  hops_.add(hops);
  if (now - published <= usual_) return;
  last_late_publication_ = std::max(last_late_publication_, published - from_);
  last_late_arrival_ = now - from_;
}

Summary DeliveryTally::summary() const {
  Summary summary;
  summary.events = events_;
  for (const Account& account : accounts_) summary.expected += account.expected;
  summary.delivered = latency_us_.count();
  summary.set_timing(latency_us_, hops_);
  return summary;
}

bool DeliveryTally::lacks_events(std::size_t subscription) const {
  return subscription < accounts_.size() && accounts_[subscription].complete_after() > Duration{0};
}

bool DeliveryTally::is_stalled(std::size_t subscription) const {
  if (!lacks_events(subscription)) return false;
  const Account& account = accounts_[subscription];
  return account.missing.back() > 0 || is_near_end(account.complete_after());
}

std::optional<Duration> DeliveryTally::time_to_recover() const {
  if (is_near_end(last_late_publication_)) return std::nullopt;
  Duration time = last_late_arrival_;
  for (std::size_t subscription = 0; subscription < accounts_.size(); ++subscription)
    if (!is_stalled(subscription)) time = std::max(time, accounts_[subscription].complete_after());
  return time;
}

}  // namespace boato::sim
