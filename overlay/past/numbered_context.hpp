// SPDX-License-Identifier: Apache-2.0
// What the parts of a NumberedReader know of their topic and their peer.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/replica_set.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace boato {

// The newest announced number of a log with an index. Generation 0: there is no such log, or it is not known
// yet.
struct IndexedLog {
  TopicTag channel;
  std::uint64_t generation = 0, number = 0;
};

struct NumberedContext {
  const PastConfig& config;
  const Self& self;
  const LinkTable& links;
  const wire::ReplicaSet& set;
  TopicTag tag;
  TopicId topic;
  Order order;
  std::string where{};     // Replicas may omit the events that do not match it.
  bool compacted = false;  // The owner also needs a gap for the numbers before the first retained one.
  LostUpto lost_upto{};
  std::function<bool(Time now, std::uint64_t number)> is_unannounced{};
  std::function<IndexedLog()> indexed_log = [] { return IndexedLog{}; };
  Signing signing = Signing::publisher;
  bool replicas_start_late = false;  // A new or restarted replica lacks the events from before its start.
};

}  // namespace boato
