// SPDX-License-Identifier: Apache-2.0
// The stored events that a starting voter has yet to read for their conditions.
// OrderChannels reads them one span at a time.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/effects/past.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {

class ConditionScan {
 public:
  void start(std::vector<StreamSpan> spans) { unread_ = std::move(spans); }
  [[nodiscard]] bool running() const { return !unread_.empty(); }
  [[nodiscard]] const StreamSpan& current() const { return unread_.back(); }

  // A read of the current span has returned events up to `last`. A read without progress ends the span.
  void advance(Seq last, bool more) {
    StreamSpan& span = unread_.back();
    if (more && last > span.from && last < span.upto)
      span.from = last;
    else
      unread_.pop_back();
  }

  // A busy store answers some reads with nothing. False: the store keeps doing so, and counts as failed.
  bool retry_later(Time now) {
    if (retries_ >= retries_max_) return false;
    ++retries_;
    retry_at_ = now + retry_pause_;
    return true;
  }
  void note_requested() { retry_at_ = never; }
  [[nodiscard]] Time next_deadline() const { return retry_at_; }

 private:
  static constexpr Duration retry_pause_ = std::chrono::milliseconds{100};
  static constexpr unsigned retries_max_ = 100;

  std::vector<StreamSpan> unread_;
  Time retry_at_ = never;
  unsigned retries_ = 0;
};

}  // namespace boato
