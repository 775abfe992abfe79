// SPDX-License-Identifier: Apache-2.0
// A leaf's roster is a copy that its parent keeps current. The leaf compares nothing and accuses nobody.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/wire/leaf_messages.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <vector>

namespace boato {

class LeafView {
 public:
  LeafView(const RosterContext& ctx, Roster& roster) : ctx_{ctx}, roster_{roster} {}

  // The next pages come from another parent.
  void restart() { listed_.clear(); }

  // Call it before the entries are merged. A former parent may have removed a member that this one lists.
  void note_entries(const wire::LeafRoster& message, Bytes body) {
    for (wire::StatementView entry; wire::parse_statement(body, entry);
         body = body.subspan(entry.whole.size())) {
      roster_.forget_gone(entry.issuer);
      if (message.answer != wire::LeafAnswer::change) listed_.push_back(entry.issuer);
    }
  }

  void remove_failed(Time now, const wire::LeafRoster& message) {
    std::vector<PeerId> failed{message.failed.begin(), message.failed.end()};
    if (message.answer == wire::LeafAnswer::last_page) {
      std::ranges::sort(listed_);
      for (const RingMember& member : roster_.all())
        if (!std::ranges::binary_search(listed_, member.record->id)) failed.push_back(member.record->id);
      listed_ = {};
    }
    for (const PeerId& peer : failed) {
      if (peer == ctx_.self.id || !roster_.find(peer)) continue;
      roster_.remove(now, peer);
      ctx_.status.report(RosterChange::Kind::left, peer);
    }
    roster_.forget_gone(now - ctx_.config.gone_forget);
  }

 private:
  const RosterContext& ctx_;
  Roster& roster_;
  std::vector<PeerId> listed_;  // by the pages so far
};

}  // namespace boato
