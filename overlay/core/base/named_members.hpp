// SPDX-License-Identifier: Apache-2.0
// The processes that a topic's record names as members. Without replicas, such an entry may be the only trace
// of a publisher.
#pragma once

#include "overlay/stream/stream_key.hpp"

#include <vector>

namespace boato {

struct TopicRecord;

// The contacts, the farewells, and the earlier runs that they have replaced.
[[nodiscard]] std::vector<StreamKey> named_members(const TopicRecord& record);
// The other run of this process's peer that the record names, or zero.
[[nodiscard]] Incarnation former_run_of(const TopicRecord& record, const StreamKey& present);

}  // namespace boato
