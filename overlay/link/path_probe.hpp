// SPDX-License-Identifier: Apache-2.0
// Tests whether large packets cross a link's path, and answers the peer's test. Each step is a PROBE and its
// PROBE_ANSWER, and padding before one of them fills whole packets. The link seals and opens the records.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/link/record_cipher.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace boato {

class PathProbe {
 public:
  // `small` sends no padding. It tells a path that loses large packets from a peer that does not answer.
  enum class Step : std::uint8_t { none, small, outbound, inbound, passed };
  // It fills a jumbo frame.
  static constexpr std::uint16_t padding_bytes_max = 10'000;

  struct Record {
    RecordKind kind{};
    std::uint16_t bytes = 0;  // of the padding, or of the padding that a PROBE asks for
  };

  // Does nothing while a test runs.
  void start(Time now, Step first, std::uint16_t padding_bytes);
  void on_probe(std::uint16_t padding_bytes);
  void on_answer(Time now);
  // `moved` is the sum of the bytes that have arrived at either end.
  void on_sample(Time now, std::uint64_t moved);

  [[nodiscard]] bool wants_to_send() const { return probe_.has_value() || answer_.has_value(); }
  // The next record, with at most `room` bytes of padding. Only while wants_to_send().
  [[nodiscard]] Record take(std::size_t room);

  [[nodiscard]] Step step() const { return step_; }
  [[nodiscard]] bool is_running() const { return step_ != Step::none && step_ != Step::passed; }
  [[nodiscard]] Duration stalled_for(Time now) const { return is_running() ? now - moved_at_ : Duration{0}; }

 private:
  void enter(Time now, Step step);

  Step step_ = Step::none;
  std::uint16_t padding_bytes_ = 0;
  std::optional<std::uint16_t> probe_, answer_;  // The record is due after so much more padding.
  std::uint64_t moved_ = 0;
  Time moved_at_{};
};

}  // namespace boato
