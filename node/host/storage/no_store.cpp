// SPDX-License-Identifier: Apache-2.0
// Takes the place of host_store.cpp in a build with BOATO_STORE=OFF, which needs neither SQLite nor
// Zstandard.
#include "node/host/storage/disk_store.hpp"

#include <filesystem>

namespace boato {

namespace {

Error store_unreadable(const std::string& folder) {
  return {Errc::bad_config, folder +
                                " is a store, and this build of boato has none (BOATO_STORE=OFF): use a full "
                                "build, or another data folder"};
}

}  // namespace

Result<std::unique_ptr<DiskStore>> open_disk_store(const std::string& folder,
                                                   std::uint64_t /*fresh_incarnation*/, Inbox& /*inbox*/) {
  if (std::error_code unknown; std::filesystem::exists(folder, unknown)) return store_unreadable(folder);
  return std::unique_ptr<DiskStore>{};
}

Result<void> read_stored_topics(const std::string& folder, std::vector<StoredTopic>& /*state*/) {
  return store_unreadable(folder);
}

}  // namespace boato
