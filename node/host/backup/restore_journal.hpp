// SPDX-License-Identifier: Apache-2.0
// The progress of a restore. It is a topic, so any peer can continue the restore, and health sees it.
#pragma once

#include "node/host/backup/contents.hpp"

#include <set>

namespace boato::backup {

// The topic's note identifies the backup and the selection. An event names a topic that is complete. Each
// event is conditional, so a restore that starts later stops an earlier one.
class RestoreJournal {
 public:
  RestoreJournal(Peer& peer, const Contents& contents);

  // Reads what an interrupted restore has left, and changes nothing. Errors: conflict (that was another
  // restore).
  [[nodiscard]] Result<void> read();
  [[nodiscard]] bool resumes() const { return resumes_; }
  [[nodiscard]] bool is_complete(const std::string& topic) const { return complete_.contains(topic); }

  [[nodiscard]] Result<void> begin();
  // An empty name only checks that no other restore has taken over. Errors: fenced.
  [[nodiscard]] Result<void> record(const std::string& complete_topic);
  [[nodiscard]] Result<void> finish();

 private:
  Peer& peer_;
  Contract contract_{.order = Order::total, .retain_for = Duration{0}};
  Topic topic_;
  std::set<std::string> complete_;
  std::uint64_t last_number_ = 0;
  bool resumes_ = false;
};

}  // namespace boato::backup
