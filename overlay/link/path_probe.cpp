// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/path_probe.hpp"

#include <algorithm>

namespace boato {

void PathProbe::start(Time now, Step first, std::uint16_t padding_bytes) {
  if (is_running()) return;
  padding_bytes_ = std::min(padding_bytes, padding_bytes_max);
  enter(now, first);
}

void PathProbe::enter(Time now, Step step) {
  step_ = step;
  moved_at_ = now;
  if (is_running()) probe_ = step == Step::outbound ? padding_bytes_ : std::uint16_t{0};
}

void PathProbe::on_probe(std::uint16_t padding_bytes) {
  answer_ = std::min(padding_bytes, padding_bytes_max);
}

void PathProbe::on_answer(Time now) {
  if (!is_running() || probe_) return;
  enter(now, step_ == Step::small ? Step::outbound : step_ == Step::outbound ? Step::inbound : Step::passed);
}

// Keep-alives still arrive from the other direction of a stalled connection, so a few bytes are no progress.
void PathProbe::on_sample(Time now, std::uint64_t moved) {
  constexpr std::uint64_t progress_bytes_min = 1024;
  if (moved < moved_ + progress_bytes_min) return;
  moved_ = moved;
  moved_at_ = now;
}

PathProbe::Record PathProbe::take(std::size_t room) {
  const bool answers = answer_.has_value();
  std::optional<std::uint16_t>& due = answers ? answer_ : probe_;
  if (*due > 0) {
    const auto bytes = static_cast<std::uint16_t>(std::min<std::size_t>(*due, room));
    *due = static_cast<std::uint16_t>(*due - bytes);
    return {RecordKind::padding, bytes};
  }
  due.reset();
  if (answers) return {RecordKind::probe_answer};
  return {RecordKind::probe, step_ == Step::inbound ? padding_bytes_ : std::uint16_t{0}};
}

}  // namespace boato
