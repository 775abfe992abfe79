// SPDX-License-Identifier: Apache-2.0
// The functions of boato/backup.hpp for files that the caller has opened. `spool` is an empty regular file.
#pragma once

#include <boato/backup.hpp>

#include "node/host/base/transfer_files.hpp"

namespace boato {

[[nodiscard]] Result<BackupTotals> back_up_to(Peer& peer, ByteSink sink, FileHandle spool,
                                              const BackupProgress& progress);
[[nodiscard]] Result<BackupTotals> export_queue_to(Peer& peer, std::string_view queue, ByteSink sink,
                                                   FileHandle spool, const BackupProgress& progress);
[[nodiscard]] Result<BackupTotals> restore_from(Peer& peer, const InputFile& file,
                                                const RestoreOptions& options,
                                                const BackupProgress& progress);
[[nodiscard]] Result<BackupTotals> import_queue_from(Peer& peer, const InputFile& file,
                                                     std::string_view queue, const BackupProgress& progress);
[[nodiscard]] Result<BackupListing> inspect_backup_file(const InputFile& file);

}  // namespace boato
