// SPDX-License-Identifier: Apache-2.0
// Bounds the bytes that a link has sealed and its peer has not acknowledged, so that they wait in the link's
// own queues and not in the buffers of a proxy. It also chooses the records that ask for an acknowledgement.
// All positions count the link's bytes from the start of the handshake. See docs/design/congestion.md.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>

namespace boato {

class SendWindow {
 public:
  static constexpr std::size_t initial_bytes = std::size_t{64} << 10;

  // A closed window always awaits an acknowledgement, so it cannot stay closed while the peer reads.
  [[nodiscard]] bool is_open(std::uint64_t sealed) const;
  // The most data that the next record should carry.
  [[nodiscard]] std::size_t record_bytes() const;
  // Returns whether the record from `begin` to `end` must ask for an acknowledgement.
  [[nodiscard]] bool on_record(Time now, std::uint64_t begin, std::uint64_t end);
  // `arrived_us` is the peer's clock at the arrival of the last record that asked.
  void on_acknowledgement(Time now, std::uint64_t received, std::uint32_t arrived_us);

  // The few bytes after the last answered request count as delivered.
  [[nodiscard]] std::size_t in_flight(std::uint64_t sealed) const {
    return requests_.empty() ? 0 : static_cast<std::size_t>(sealed - delivered_);
  }
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::size_t bytes() const { return window_; }

 private:
  struct Request {
    std::uint64_t end = 0;
    std::size_t flight = 0;  // The bytes in flight when it was sealed, with its own.
    Time sealed_at{};
    bool measures_base = false;
  };

  void adapt(Time now, const Request& request, std::uint32_t arrived_us, std::size_t newly_delivered);

  Ring<Request> requests_;
  std::uint64_t acknowledged_ = 0, delivered_ = 0;
  std::size_t window_ = initial_bytes;
  std::size_t path_bytes_ = 0;  // The bandwidth-delay product, as far as the traffic has shown it.
  std::size_t unasked_ = 0;     // The bytes since the last request, less the allowance for a trickle.
  Time last_record_at_{}, used_at_{}, fast_until_{};
  Duration least_round_trip_ = Duration::max();
  // The one-way delay without this link's own queue. It includes the offset between the two clocks.
  std::uint32_t base_delay_us_ = 0;
  Time base_measured_at_{};
  bool needs_base_ = true;
};

}  // namespace boato
