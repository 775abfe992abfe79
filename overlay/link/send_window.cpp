// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/send_window.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t window_bytes_min = std::size_t{8} << 10, window_bytes_max = std::size_t{256} << 20;
constexpr std::size_t records_per_window = 4, window_growth_max = 4;
// Bytes may wait on the path for this long plus one round trip.
constexpr Duration path_queue_target = std::chrono::milliseconds{400};
constexpr Duration unused_window_lasts = std::chrono::seconds{1};
constexpr Duration base_delay_lasts = std::chrono::seconds{5};
constexpr int base_delay_round_trips = 20;

constexpr std::size_t ask_every_bytes = 4096, ask_every_bytes_fast = std::size_t{256} << 10;
constexpr std::size_t open_requests_max = 4096;
// Keep-alives stay below this rate, so an idle link never asks.
constexpr Duration trickle_per_byte = std::chrono::milliseconds{8};
constexpr double fast_path_bytes_per_us = 4;
constexpr Duration fast_path_lasts = std::chrono::milliseconds{50};

}  // namespace

bool SendWindow::is_open(std::uint64_t sealed) const {
  return requests_.empty() || (!needs_base_ && in_flight(sealed) < window_);
}

std::size_t SendWindow::record_bytes() const {
  return (needs_base_ ? window_bytes_min : window_) / records_per_window;
}

bool SendWindow::on_record(Time now, std::uint64_t begin, std::uint64_t end) {
  const auto trickle =
      static_cast<std::size_t>((now - std::exchange(last_record_at_, now)) / trickle_per_byte);
  unasked_ = unasked_ - std::min(unasked_, trickle) + static_cast<std::size_t>(end - begin);
  if (requests_.empty()) {
    delivered_ = begin;
    // The path may have become thin since the window was last used.
    if (now - used_at_ > unused_window_lasts)
      window_ = std::min(window_, std::max(initial_bytes, 2 * path_bytes_));
  }
  const std::size_t interval =
      std::min(window_ / records_per_window, now < fast_until_ ? ask_every_bytes_fast : ask_every_bytes);
  const bool asks =
      needs_base_ ? requests_.empty() : unasked_ >= interval && requests_.size() < open_requests_max;
  if (!asks) return false;
  unasked_ = 0;
  requests_.push_back(
      {end, static_cast<std::size_t>(end - delivered_), now, std::exchange(needs_base_, false)});
  return true;
}

void SendWindow::on_acknowledgement(Time now, std::uint64_t received, std::uint32_t arrived_us) {
  acknowledged_ = std::max(acknowledged_, received);
  if (received <= delivered_) return;
  const auto newly_delivered = static_cast<std::size_t>(received - std::exchange(delivered_, received));
  std::optional<Request> newest;
  while (!requests_.empty() && requests_.front().end <= received) {
    const bool measures_base = newest && newest->measures_base;
    newest = requests_.take_front();
    newest->measures_base |= measures_base;
  }
  if (newest) adapt(now, *newest, arrived_us, newly_delivered);
}

// The queue is judged by the one-way delay, because the acknowledgement may wait behind the peer's own data.
void SendWindow::adapt(Time now, const Request& request, std::uint32_t arrived_us,
                       std::size_t newly_delivered) {
  const Duration round_trip = std::max(now - request.sealed_at, Duration{1});
  least_round_trip_ = std::min(least_round_trip_, round_trip);
  const std::uint32_t delay_us =
      arrived_us - static_cast<std::uint32_t>(request.sealed_at.time_since_epoch().count());
  if (request.measures_base) base_measured_at_ = now;
  if (request.measures_base || static_cast<std::int32_t>(delay_us - base_delay_us_) < 0)
    base_delay_us_ = delay_us;
  const Duration queued = std::min(Duration{delay_us - base_delay_us_}, round_trip);
  const Duration allowed = path_queue_target + least_round_trip_;

  const double bytes_per_us = static_cast<double>(request.flight) / static_cast<double>(round_trip.count());
  const auto bytes_in = [&](Duration span) {
    return static_cast<std::size_t>(
        std::min(bytes_per_us * static_cast<double>(span.count()), static_cast<double>(window_bytes_max)));
  };
  const std::size_t wanted =
      std::min(bytes_in(round_trip - queued + allowed), window_growth_max * request.flight);
  if (queued > allowed) {
    // One late answer costs little, and a lasting queue stops the sender until it has drained.
    const std::size_t reduced = window_ - std::min(window_, newly_delivered);
    window_ = std::min(window_, std::max({wanted, reduced, window_bytes_min}));
    path_bytes_ = bytes_in(least_round_trip_);
  } else {
    window_ = std::max(window_, wanted);
    path_bytes_ = std::max(path_bytes_, bytes_in(least_round_trip_));
  }
  if (2 * wanted >= window_) used_at_ = now;
  if (bytes_per_us >= fast_path_bytes_per_us) fast_until_ = now + fast_path_lasts;
  // The delay may come from other traffic, or from the drift of the clocks. A window that yielded to it would
  // starve, so the link lets its own bytes drain and measures again.
  if (2 * queued > allowed &&
      now - base_measured_at_ > std::max(base_delay_lasts, base_delay_round_trips * least_round_trip_))
    needs_base_ = true;
}

}  // namespace boato
