// SPDX-License-Identifier: Apache-2.0
// What the core asks of its store, in the words of the store's reader. On the reader's thread.
#pragma once

#include "node/host/storage/host_store.hpp"

namespace boato {

// A topic without order is its own log.
[[nodiscard]] inline LogName log_of(const TopicId& topic) { return {DomainId{topic.raw}, 1}; }

// The answer says whether the read has failed or has met damage.
[[nodiscard]] HostStore::Read read_store(LogReader& reader, const ReadWish& wish);

}  // namespace boato
