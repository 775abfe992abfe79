// SPDX-License-Identifier: Apache-2.0
// Keeps unsigned batches inside unsigned topics. The two ends of a link can hold different declarations of a
// topic until the winner has reached both, so a batch of the wrong kind is dropped and the link stays open.
#pragma once

#include "overlay/core/base/topic_table.hpp"

namespace boato {

// False: the batch is unsigned, and the topic is not. The drop is counted.
[[nodiscard]] bool admit_signing(PeerContext& peer, const TopicState& topic, Bytes batch);

}  // namespace boato
