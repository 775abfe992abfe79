// SPDX-License-Identifier: Apache-2.0
// Compares what the subscribers should get with what they get, for the events of one period. A subscription
// is known by its number.
#pragma once

#include "tools/sim/metrics/collector.hpp"
#include "tools/sim/runner/summary.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace boato::sim {

class DeliveryTally {
 public:
  // A delivery that takes longer than `usual` counts as a disturbance.
  DeliveryTally(Time from, Duration length, Duration usual = Duration::max())
      : from_{from}, length_{length}, usual_{usual} {}

  // These three ignore the events of other periods.
  void on_published(Time now);
  void on_expected(Time now, std::size_t subscription);
  void on_delivered(Time published, Time now, std::size_t subscription, unsigned hops);

  // It has no load figures.
  [[nodiscard]] Summary summary() const;
  // These two need a subscription that has expected an event.
  [[nodiscard]] std::uint64_t expected(std::size_t subscription) const {
    return accounts_[subscription].expected;
  }
  [[nodiscard]] std::uint64_t delivered(std::size_t subscription) const {
    return accounts_[subscription].delivered;
  }
  [[nodiscard]] bool lacks_events(std::size_t subscription) const;
  // The subscription lacks events up to the end of the period.
  [[nodiscard]] bool is_stalled(std::size_t subscription) const;
  // From the start of the period to the end of the last disturbance. Stalled subscriptions count only with
  // the events that they get. Empty: the delays have not ended.
  [[nodiscard]] std::optional<Duration> time_to_recover() const;

 private:
  struct Account {
    std::uint64_t expected = 0, delivered = 0;
    std::vector<std::int32_t> missing;  // by second of publication, up to the last one with an expected event

    // The end of the last second with a missing event, or 0.
    [[nodiscard]] Duration complete_after() const;
  };

  [[nodiscard]] bool covers(Time published) const {
    return published >= from_ && published < from_ + length_;
  }
  [[nodiscard]] bool is_near_end(Duration after) const { return after > length_ - std::chrono::seconds{15}; }
  [[nodiscard]] std::int32_t& missing(std::size_t subscription, Time published);

  Time from_;
  Duration length_, usual_;
  std::vector<Account> accounts_;
  std::uint64_t events_ = 0;
  Histogram latency_us_, hops_;
  Duration last_late_publication_{0}, last_late_arrival_{0};  // since from_
};

}  // namespace boato::sim
