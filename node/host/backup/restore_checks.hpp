// SPDX-License-Identifier: Apache-2.0
// The steps of a restore that come before its first change.
#pragma once

#include "node/host/backup/restore_journal.hpp"

namespace boato::backup {

// Removes what the options do not select. Errors: bad_name, no_such, not_allowed.
[[nodiscard]] Result<void> select_contents(Contents& contents, const RestoreOptions& options);
// Checks the rights, the placements, the sizes, and that the names are unused. It applies
// RestoreOptions::place.
[[nodiscard]] Result<void> check_restore(Job& job, Contents& contents, const RestoreOptions& options,
                                         const RestoreJournal& journal);
// Errors: too_large.
[[nodiscard]] Result<void> check_fits_peer(Peer& peer, const std::string& name, const Volume& volume,
                                           bool is_topic);

}  // namespace boato::backup
