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
    if (const auto at = late_.find(replica);
        at != late_.end() && (at->second.waits_since == never || now - at->second.waits_since > longest))
      at->second.waits_since = now;
  }
  // The latest request has timed out.
  void on_timeout(LinkId replica) {
    ++late_.try_emplace(replica, Late{least_, asked_at_}).first->second.owed;
    // A new link has a higher ID, so the first entry is the most likely one to belong to a closed link.
    if (late_.size() > links_max) late_.erase(late_.begin());
  }

  // Call it at the end of each answer. `has_no_news`: the reader had all its events already.
  // False: it answers a request that was repeated, so the answer to the latest one is still to come.
  [[nodiscard]] bool on_answer(Time now, LinkId replica, bool has_no_news) {
    const auto at = late_.find(replica);
    if (at == late_.end()) return true;
    Late& late = at->second;
    const bool is_repeat = has_no_news && late.owed > 0;
    if (is_repeat) --late.owed;
    if (late.waits_since == never || (is_repeat && late.has_answered)) return !is_repeat;
    late.timeout = std::clamp(2 * (now - late.waits_since), least_, longest);
    late.waits_since = never;
    late.has_answered = true;
    if (late.timeout == least_) late_.erase(at);
    return true;
  }

 private:
  struct Late {
    Duration timeout;
    Time waits_since;   // The time of the oldest request since the last answer.
    unsigned owed = 0;  // Requests that have timed out, and may still be answered.
    bool has_answered = false;
  };
  static constexpr Duration longest = std::chrono::seconds{30};
  static constexpr std::size_t links_max = 16;

  Duration least_;
  Time asked_at_{};
  std::map<LinkId, Late> late_;
};

}  // namespace boato
