// SPDX-License-Identifier: Apache-2.0
// Decides how much history a reader requests at once, and from which replicas.
// The window is 0, one page, on a short link. On a long one it doubles with each request until it fills the
// round trip, and shrinks when the subscriber falls behind.
// It is less than a page while the ReadBudget is nearly used up.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/past/read_budget.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace boato {

inline constexpr std::uint64_t read_page_bytes = std::uint64_t{512} << 10;
inline constexpr std::uint64_t read_window_max = std::uint64_t{16} << 20;

class ReadWindow {
 public:
  ReadWindow() = default;
  explicit ReadWindow(ReadBudget* budget) : requested_{budget} {}

  void send(Time now, LinkId to, const wire::PastRead& read, Effects& fx) {
    asked_at_ = now;
    const std::uint64_t wanted = to == LinkId{} ? read_page_bytes : std::max(bytes_, read_page_bytes);
    const std::uint64_t size = std::min<std::uint64_t>(wanted, requested_.allowance());
    requested_.hold(static_cast<std::size_t>(size));
    if (size == read_page_bytes) return fx.send(to, Flow::control, read);
    fx.send(to, Flow::control, wire::LongPastRead{read, size});
  }
  // Call it for each part of an answer.
  void on_part(Time now, const wire::PastGive& give) {
    if (asked_at_ != never) round_trip_ = now - std::exchange(asked_at_, never);
    if ((give.flags & wire::past_last) != 0) on_end();
    if ((give.flags & wire::past_last) == 0 || (give.flags & wire::past_more) == 0) return;
    const auto fitting = static_cast<std::uint64_t>(round_trip_.count()) * bytes_per_us;
    bytes_ =
        round_trip_ < long_from ? 0 : std::min({std::max(2 * bytes_, first_bytes), fitting, read_window_max});
  }
  // No answer is awaited any more.
  void on_end() { requested_.hold(0); }
  void on_backpressure() { bytes_ /= 4; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  static constexpr Duration long_from = std::chrono::milliseconds{10};
  static constexpr std::uint64_t bytes_per_us = 400, first_bytes = std::uint64_t{2} << 20;

  ReadShare requested_;
  std::uint64_t bytes_ = 0;
  Time asked_at_ = never;
  Duration round_trip_{0};
};

// Pages of all topics share one queue, so a slow transfer of any of them delays an answer.
[[nodiscard]] inline bool is_answer_arriving(const LinkTable& links, LinkId from) {
  const LinkInfo* link = links.find(from);
  return link && link->transfer.has_repairs;
}

// Whether another reachable replica is clearly nearer than the one behind this link.
[[nodiscard]] inline bool has_nearer_replica(const LinkInfo& link, const wire::ReplicaSet& replicas,
                                             const LinkTable& links, const PeerId& self) {
  const auto is_beaten_by = [&](bool other_site, Duration rtt) {
    return other_site != link.other_site ? link.other_site
                                         : link.rtt > 2 * rtt + std::chrono::milliseconds{10};
  };
  return std::ranges::any_of(replicas.voters(), [&](const PeerId& replica) {
    if (replica == self) return is_beaten_by(false, Duration{0});
    const LinkInfo* other = links.find(replica);
    return other && is_beaten_by(other->other_site, other->rtt > Duration{0} ? other->rtt : link.rtt);
  });
}

}  // namespace boato
