// SPDX-License-Identifier: Apache-2.0
// Decides when a history reader skips events from before the start of a replica in memory.
//
// Another replica may have started earlier and still hold them. The reader therefore skips only the events
// that every reachable replica lacks.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/stream/stream.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace boato {

// Whether the spans of this message lie before the start of its sender.
[[nodiscard]] inline bool precedes_replica(const wire::PastGive& give) {
  return (give.flags & (wire::past_absent | wire::past_last)) == wire::past_absent;
}

class ExpiryClaims {
 public:
  ExpiryClaims(const wire::ReplicaSet& replicas, const LinkTable& links, const PeerId& self)
      : replicas_{replicas}, links_{links}, self_{self} {}

  // Both return the event up to which the stream may be skipped now, or 0.
  [[nodiscard]] Seq on_started_after(const PeerId& replica, StreamTag stream, Seq last) {
    if (claims_.size() >= streams_max && !claims_.contains(stream)) claims_.clear();
    claims_[stream][replica] = last;
    return agreed(stream);
  }
  // The replica has answered with nothing, so it may not know the stream at all.
  [[nodiscard]] Seq on_lacking(const PeerId& replica, StreamTag stream) {
    const auto claims = claims_.find(stream);
    if (claims == claims_.end()) return {};
    claims->second.try_emplace(replica, whole_stream);
    return agreed(stream);
  }
  // A replica has supplied events of the stream, so the claims may be out of date.
  void forget(StreamTag stream) { claims_.erase(stream); }

 private:
  static constexpr std::size_t streams_max = 32'768;
  static constexpr Seq whole_stream{UINT64_MAX};

  [[nodiscard]] Seq agreed(StreamTag stream) const {
    const std::map<PeerId, Seq>& claims = claims_.at(stream);
    Seq common = whole_stream;
    for (const PeerId& replica : replicas_.voters()) {
      if (replica != self_ && links_.find(replica) == nullptr) continue;
      const auto claim = claims.find(replica);
      if (claim == claims.end()) return {};
      common = std::min(common, claim->second);
    }
    return common == whole_stream ? Seq{} : common;
  }

  const wire::ReplicaSet& replicas_;
  const LinkTable& links_;
  PeerId self_;
  std::map<StreamTag, std::map<PeerId, Seq>> claims_;
};

}  // namespace boato
