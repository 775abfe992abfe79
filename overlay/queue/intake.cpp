// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/intake.hpp"

namespace boato::queue {
namespace {

constexpr std::size_t intake_bytes_max = std::size_t{4} << 20;
// Origins must still know an event when it reaches the front.
constexpr std::size_t intake_in_flight_max = Origins::ranges_max / 2;
constexpr std::size_t intake_in_flight_bytes_max = std::size_t{1} << 20;
constexpr Duration intake_resend_after = std::chrono::seconds{10};

}  // namespace

void Intake::add(const Put& put, bool exclusive) {
  entries_.push_back({put.origin, exclusive, encode(put)});
  bytes_ += entries_.back().operation.size();
}

bool Intake::has_room() const { return bytes_ + entries_.size() * sizeof(Entry) < intake_bytes_max; }

void Intake::run(Time now, const State& state, std::uint64_t room, Duration delay) {
  for (; !entries_.empty() && state.origins().has(entries_.front().origin); entries_.pop_front()) {
    const std::size_t bytes = entries_.front().operation.size();
    bytes_ -= bytes;
    ++done_;
    if (sent_ == 0) continue;
    --sent_;
    sent_bytes_ -= bytes;
  }
  if (entries_.empty() || room == 0) return duty_.rest();
  if (duty_.is_due(now, done_, delay + intake_resend_after)) {
    resend();
    duty_.rest();
  }
  if (!duty_.is_due(now, done_, entries_.front().exclusive ? Duration{0} : delay)) return;
  const std::size_t window =
      static_cast<std::size_t>(std::min<std::uint64_t>({entries_.size(), room, intake_in_flight_max}));
  for (; sent_ < window && sent_bytes_ < intake_in_flight_bytes_max; ++sent_) {
    const Buffer& operation = entries_[sent_].operation;
    if (!context_.port.publish(context_.tag, operation, 0)) return;
    sent_bytes_ += operation.size();
  }
}

}  // namespace boato::queue
