// SPDX-License-Identifier: Apache-2.0
// The first lines of the backups and topic exports that this release reads, from the oldest format on.
#pragma once

#include <array>
#include <string_view>

namespace boato {

inline constexpr std::array<std::string_view, 4> backup_magics{"boato-backup-1\n", "boato-backup-2\n",
                                                               "boato-backup-3\n", "boato-backup-4\n"};
inline constexpr std::array<std::string_view, 3> topic_export_magics{"boato-topic-1\n", "boato-topic-2\n",
                                                                     "boato-topic-3\n"};

}  // namespace boato
