// SPDX-License-Identifier: Apache-2.0
// Decides how long a history reader, or a replica that catches up, waits for an answer.
//
// A request that is repeated too early makes a busy replica send the same page twice, which slows it down
// further. A replica that has answered late therefore gets twice the time of its last answer. A silent one
// gets no more time, so that the reader soon asks another.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/effects/link_table.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace boato {

class AnswerTimer {
 public:
  explicit AnswerTimer(Duration least) : least_{least} {}

  [[nodiscard]] Duration timeout(LinkId replica) const {
    const auto at = late_.find(replica);
    return at == late_.end() ? least_ : at->second.timeout;
  }

  void on_request(Time now, LinkId replica) {
    asked_at_ = now;
    has_taken_repeat_ = false;
    // After another replica has answered, this is a new request and not a repeat of the unanswered one.
    if (const auto at = late_.find(replica);
        at != late_.end() && (at->second.waits_since == never || at->second.waits_since < answered_at_))
      at->second.waits_since = now;
  }

  // The latest request has timed out.
  void on_timeout(LinkId replica) {
    Late& late = late_.try_emplace(replica, Late{least_, asked_at_}).first->second;
    // A replica drops a repeat while it still reads. What looked like a repeat may thus have been the answer.
    late.repeats = has_taken_repeat_ ? 0 : late.repeats + 1;
    // A new link has a higher ID, so the first entry is the most likely one to belong to a closed link.
    if (late_.size() > links_max) late_.erase(late_.begin());
  }

  // Call it at the end of an answer that does not fit the latest request. True: the replica may have answered
  // an earlier request twice, so the caller should go on waiting.
  [[nodiscard]] bool take_repeat(LinkId replica) {
    const auto at = late_.find(replica);
    if (at == late_.end() || at->second.repeats == 0) return false;
    --at->second.repeats;
    has_taken_repeat_ = true;
    return true;
  }

  // Call it for each part of any answer. A repeated request replaces a long answer, whose end then never
  // comes.
  void on_part(Time now, LinkId replica) {
    const auto at = late_.find(replica);
    if (at == late_.end() || at->second.waits_since == never) return;
    at->second.timeout = std::clamp(2 * (now - at->second.waits_since), at->second.timeout, longest);
  }

  // Call it at the end of every other answer, also if its request has timed out.
  void on_answer(Time now, LinkId replica) {
    answered_at_ = now;
    const auto at = late_.find(replica);
    if (at == late_.end() || at->second.waits_since == never) return;
    at->second.timeout =
        std::clamp(2 * (now - std::exchange(at->second.waits_since, never)), least_, longest);
    if (at->second.timeout == least_) late_.erase(at);
  }

 private:
  struct Late {
    Duration timeout;
    Time waits_since;      // The time of the oldest request since its last answer.
    unsigned repeats = 0;  // Requests that have timed out, and may still be answered.
  };
  static constexpr Duration longest = std::chrono::seconds{30};
  static constexpr std::size_t links_max = 16;

  Duration least_;
  Time asked_at_{}, answered_at_{};
  bool has_taken_repeat_ = false;  // Since the latest request.
  std::map<LinkId, Late> late_;
};

}  // namespace boato
