// SPDX-License-Identifier: Apache-2.0
// A cohort is the set of pattern entries that a pattern subscriber brings into a new topic from earlier ones.
// Its join request names the cohort by a digest. Members with the same digest know each other already, so
// their contact neither announces them to each other nor lists them in a welcome. This class is the contact's
// record of one cohort: its own, or else the first one that a newcomer has named.
#pragma once

#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace boato {

class Cohort {
 public:
  void set(std::span<const RecordRef> entries) {
    for (const RecordRef& entry : entries) {
      digest_ += entry->hash;
      add(*entry);
    }
  }
  // Whether a newcomer that names this digest belongs to the cohort.
  [[nodiscard]] bool admits(std::uint64_t digest) {
    if (hashes_.empty()) digest_ = digest;
    return digest == digest_;
  }
  void add(const MemberRecord& entry) {
    if (!has(entry)) hashes_.insert(std::ranges::lower_bound(hashes_, entry.hash), entry.hash);
  }

  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  [[nodiscard]] bool has(const MemberRecord& entry) const {
    return std::ranges::binary_search(hashes_, entry.hash);
  }
  // The members that the cohort does not know from earlier topics.
  [[nodiscard]] std::vector<RingMember> others_in(const Roster& roster) const {
    std::vector<RingMember> others;
    for (const RingMember& member : roster.all())
      if (!has(*member.record)) others.push_back(member);
    return others;
  }

 private:
  std::uint64_t digest_ = 0;
  std::vector<std::uint64_t> hashes_;  // They are sorted.
};

}  // namespace boato
