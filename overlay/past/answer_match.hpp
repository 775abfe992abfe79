// SPDX-License-Identifier: Apache-2.0
// Tells whether an answer fits a reader's latest request for spans. Answers carry no request number.
#pragma once

#include "overlay/past/spans.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace boato {

class AnswerMatch {
 public:
  void on_request(Bytes spans) {
    has_batch_ = has_requested_batch_ = false;
    if (!read_spans(spans, requested_)) requested_.clear();
  }

  void on_batch(const wire::BatchView& batch) {
    has_batch_ = true;
    has_requested_batch_ =
        has_requested_batch_ || std::ranges::any_of(requested_, [&](const StreamSpan& span) {
          return span.publisher == batch.publisher && span.incarnation == batch.incarnation &&
                 batch.last() > span.from && batch.first <= span.upto;
        });
  }

  // Call it at the end of each answer. True: the answer had events, but none of the requested ones.
  [[nodiscard]] bool take_mismatch() {
    const bool was_requested = std::exchange(has_requested_batch_, false);
    return std::exchange(has_batch_, false) && !was_requested;
  }

 private:
  std::vector<StreamSpan> requested_;
  bool has_batch_ = false, has_requested_batch_ = false;
};

}  // namespace boato
