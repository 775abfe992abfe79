// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/transfer_meter.hpp"

#include "overlay/wire/codec.hpp"
#include "overlay/wire/kind.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t transfer_bytes_least = 4096, incoming_period_bytes = std::size_t{32} << 10;
// The answer to the last bytes needs a moment.
constexpr Duration transfer_lingers = std::chrono::seconds{1};
// This covers several retransmissions by TCP.
constexpr Duration transfer_stalls_after = std::chrono::seconds{30};
constexpr Duration transfer_delay_least = std::chrono::seconds{1}, repairs_linger = std::chrono::seconds{4};
constexpr Duration transfer_sampled_every = std::chrono::milliseconds{100};
constexpr Duration transfer_report_every = std::chrono::milliseconds{500};

}  // namespace

TopicTag topic_of_frame(Flow flow, Bytes frame) {
  if (flow == Flow::control || wire::is_circuit_frame(frame)) return {};
  wire::Cursor in{frame};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  std::uint64_t topic = 0;
  return TopicTag{wire::open_frame(in, kind, fields) && in.uint(topic) ? topic : 0};
}

void TransferMeter::Direction::review_period(Time now, std::size_t length) {
  if (bytes < period_end || now - period_began < transfer_lingers) return;
  earlier = std::exchange(recent, {});
  period_end = bytes + length;
  period_began = now;
}

// From one byte per microsecond, the largest default event crosses within the timers of the protocol.
bool TransferMeter::Direction::advance(Time now, Duration passed, std::uint64_t total, bool is_busy) {
  const std::uint64_t moved = total - std::min(total, bytes);
  bytes += moved;
  const bool continues = std::exchange(was_busy, is_busy);
  if (moved > 0 || !continues) moved_at = now;
  // One retransmitted packet can release many bytes at once, so a single fast sample ends no transfer.
  const bool is_fast = continues && std::cmp_greater_equal(moved, passed.count());
  if (std::exchange(was_fast, is_fast) && is_fast)
    slow_until = {};
  else if (is_busy && continues && !is_fast && now - moved_at < transfer_stalls_after)
    slow_until = now + transfer_lingers;
  if (!is_busy && now >= slow_until) recent = earlier = {};
  return now < slow_until;
}

void TransferMeter::on_received(Time now, Flow flow, Bytes frame) {
  if (flow == Flow::control || (!in_.was_busy && !transfer_.is_receiving)) return;
  in_.recent.add(topic_of_frame(flow, frame));
  if (flow == Flow::repair) repairs_until_ = now + repairs_linger;
}

bool TransferMeter::needs_samples(std::uint64_t sent) const {
  return sent >= out_.bytes + transfer_bytes_least || marked_at_ < sampled_at_ || transfer_ != LinkTransfer{};
}

// A peer that has paused acknowledges nothing, and then much at once. That is no delay of the path, unless
// the bytes had to wait for the next hop.
bool TransferMeter::shows_end_of_pause(Time now, Duration passed, const Sample& sample) {
  if (std::exchange(was_before_next_hop_, sample.is_before_next_hop) && sample.is_before_next_hop)
    mark_waited_for_next_hop_ = true;
  if (!std::exchange(was_beyond_next_hop_, sample.is_beyond_next_hop) ||
      now - out_.moved_at <= transfer_delay_least / 2)
    return false;
  const bool is_fast = sample.acknowledged >= out_.bytes + static_cast<std::uint64_t>(passed.count());
  return is_fast || (sample.acknowledged >= mark_ && !mark_waited_for_next_hop_);
}

bool TransferMeter::on_sample(Time now, const Sample& sample) {
  // The timed byte may have been confirmed at any moment since the last sample.
  const Time outstanding_until = std::min(now, sampled_at_ + transfer_sampled_every);
  const Duration passed = now - std::exchange(sampled_at_, now);
  const LinkTransfer before = std::exchange(transfer_, {});
  const bool has_resumed = shows_end_of_pause(now, passed, sample);
  transfer_.is_delayed = !has_resumed && sample.acknowledged > out_.bytes &&
                         marked_at_ < outstanding_until - transfer_delay_least;
  if (has_resumed || sample.acknowledged >= mark_ || sample.outstanding == 0) {
    mark_ = sample.acknowledged + sample.outstanding;
    marked_at_ = sample.outstanding > 0 ? now : never;
    mark_waited_for_next_hop_ = false;
  }
  out_.review_period(now, sample.outstanding);
  out_.recent = out_.recent | sample.queued;
  in_.review_period(now, incoming_period_bytes);
  if (out_.advance(now, passed, sample.acknowledged, sample.outstanding >= transfer_bytes_least))
    transfer_.sent = out_.recent | out_.earlier;
  if (in_.advance(now, passed, sample.received, sample.awaits_rest)) {
    transfer_.is_receiving = true;
    transfer_.received = in_.recent | in_.earlier;
    transfer_.has_repairs = now < repairs_until_ || transfer_.received.empty();
  }
  if (transfer_ == before && (!(transfer_.is_receiving || transfer_.is_delayed) || now < report_at_))
    return false;
  report_at_ = now + transfer_report_every;
  return true;
}

}  // namespace boato
