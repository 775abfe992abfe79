// SPDX-License-Identifier: Apache-2.0
// Decides which events a history reader skips as expired.
//
// A replica that copies its predecessors evicts only what the contract allows, so its word is enough. One
// that does not also calls the events from before its own start expired. The reader then skips only the
// events that every reachable replica lacks.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/stream/stream.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

namespace boato {

class ExpiryClaims {
 public:
  ExpiryClaims(const wire::ReplicaSet& replicas, const LinkTable& links, const PeerId& self, bool need_all)
      : replicas_{replicas}, links_{links}, self_{self}, need_all_{need_all} {}

  // Both return the events that may be skipped now.
  [[nodiscard]] std::optional<SeqRange> on_expired(const PeerId& replica, StreamTag stream, SeqRange events) {
    if (!need_all_) return events;
    if (claims_.size() >= streams_max && !claims_.contains(stream)) claims_.clear();
    claims_[stream][replica] = events;
    return agreed(stream);
  }
  // The replica has answered with nothing, so it may not know the stream at all.
  [[nodiscard]] std::optional<SeqRange> on_lacking(const PeerId& replica, StreamTag stream, Seq event) {
    const auto claims = claims_.find(stream);
    if (claims == claims_.end()) return std::nullopt;
    SeqRange& claim = claims->second.try_emplace(replica, SeqRange{event, open_end}).first->second;
    if (!claim.holds(event)) claim = {event, open_end};
    return agreed(stream);
  }
  // A replica has supplied events of the stream, so the claims may be out of date.
  void forget(StreamTag stream) { claims_.erase(stream); }

 private:
  static constexpr std::size_t streams_max = 32'768;
  static constexpr Seq open_end{UINT64_MAX};

  [[nodiscard]] std::optional<SeqRange> agreed(StreamTag stream) const {
    const std::map<PeerId, SeqRange>& claims = claims_.at(stream);
    SeqRange common{Seq{1}, open_end};
    for (const PeerId& replica : replicas_.voters()) {
      if (const auto claim = claims.find(replica); claim != claims.end())
        common = {std::max(common.first, claim->second.first), std::min(common.last, claim->second.last)};
      else if (replica == self_ || links_.find(replica) != nullptr)
        return std::nullopt;
    }
    return common.first <= common.last && common.last != open_end ? std::optional{common} : std::nullopt;
  }

  const wire::ReplicaSet& replicas_;
  const LinkTable& links_;
  PeerId self_;
  bool need_all_;
  std::map<StreamTag, std::map<PeerId, SeqRange>> claims_;
};

}  // namespace boato
