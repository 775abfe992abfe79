// SPDX-License-Identifier: Apache-2.0
// The metrics of time, quorum, lag and storage. Loop thread only.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/publish/timings.hpp"
#include "node/host/storage/disk_store.hpp"
#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/peer_core.hpp"

#include <vector>

namespace boato {

// `store` may be null.
void add_health_metrics(PeerCore& core, const Timings& timings, const DiskStore* store,
                        std::vector<TopicView> topics, std::vector<Metric>& out);

}  // namespace boato
