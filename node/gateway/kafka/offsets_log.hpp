// SPDX-License-Identifier: Apache-2.0
// The committed offsets in the form of Kafka's topic __consumer_offsets, which lag monitors read. It has one
// partition, and one record for each present offset. A record's own offset comes from the version of its
// write.
#pragma once

#include "node/gateway/kafka/group_store.hpp"
#include "node/gateway/kafka/log_reads.hpp"

namespace boato::gateway::kafka {

[[nodiscard]] std::int64_t offsets_log_end(const GroupStore& store);
// The result has whole writes, and may therefore exceed `bytes_max` by one of them.
[[nodiscard]] FetchedBatch read_offsets_log(const GroupStore& store, const User& user, std::int64_t offset,
                                            std::size_t bytes_max);

}  // namespace boato::gateway::kafka
