// SPDX-License-Identifier: Apache-2.0
// The verified entries and accusations of the frame that is being handled. The batch is empty between frames,
// and it keeps its memory.
#pragma once

#include "overlay/roster/roster_context.hpp"

#include <span>
#include <vector>

namespace boato {

class UpdateBatch {
 public:
  // A statement that is malformed, forged or of another topic closes the link. The result is false then, and
  // the batch is empty. A statement that does not fit into the record pool is dropped.
  [[nodiscard]] bool parse(const RosterContext& ctx, Time now, const LinkInfo& from, Bytes body, Effects& fx);

  [[nodiscard]] std::span<const RecordRef> entries() const { return entries_; }
  [[nodiscard]] std::span<const AccusationRef> accusations() const { return accusations_; }
  [[nodiscard]] std::size_t size() const { return entries_.size() + accusations_.size(); }

  void drop_entries_of(const PeerId& peer);
  void clear_entries() { entries_.clear(); }
  void clear_accusations() { accusations_.clear(); }
  void clear();

 private:
  std::vector<RecordRef> entries_;
  std::vector<AccusationRef> accusations_;
};

// Verifies a contact that the directory lists. The result is empty if the statement is invalid, belongs to
// another topic, is a leaving entry, or is this peer's own.
[[nodiscard]] RecordRef parse_roster_contact(const RosterContext& ctx, Time now, Bytes statement);

}  // namespace boato
