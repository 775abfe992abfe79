// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/device_store.hpp"

#include "node/host/storage/disk_store.hpp"
#include "overlay/core/outbox/outbox_record.hpp"

#include <algorithm>
#include <filesystem>

namespace boato {

bool holds_only_outboxes(const std::string& folder) {
  std::vector<StoredTopic> topics;
  std::error_code unknown;
  return std::filesystem::exists(folder, unknown) && read_stored_topics(folder, topics) && !topics.empty() &&
         std::ranges::all_of(topics, is_outbox_record, &StoredTopic::genesis);
}

}  // namespace boato
