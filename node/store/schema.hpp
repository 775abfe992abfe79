// SPDX-License-Identifier: Apache-2.0
// The tables of the store and the settings of a connection to it. See docs/design/store.md for what stands in
// each.
#pragma once

#include "node/store/sqlite.hpp"
#include "node/store/wal_format.hpp"

#include <optional>
#include <string>

namespace boato {

inline constexpr std::int64_t wal_store_format = 2;     // A store keeps it until it packs rows.
inline constexpr std::int64_t packed_store_format = 3;  // A store keeps it until it lists ended streams.
inline constexpr std::int64_t store_format = 4;         // a database of a newer format is left alone

[[nodiscard]] std::string database_path(const std::string& folder);
[[nodiscard]] std::string mark_path(const std::string& folder);
[[nodiscard]] std::string reserve_path(const std::string& folder);

// The writer's connection: makes the file if it is not there.
[[nodiscard]] Database open_to_write(const std::string& folder, const char* vfs);
// A connection that only reads.
[[nodiscard]] Database open_to_read(const std::string& folder, const char* vfs);

// The reason why this version must leave the database alone, if its format is newer.
[[nodiscard]] std::optional<std::string> newer_format(Database& db);

// Makes the tables of format 1, inside a transaction of the caller.
bool make_tables(Database& db);
// Turns format 1 into format 2, inside a transaction of the caller. No row of events changes.
bool add_wal_tables(Database& db);
// Turns format 2 into format 3, inside a transaction of the caller. Only the number changes.
bool allow_packed_rows(Database& db);

// The position of the first record that the database lacks. Nothing: its row is missing or corrupt.
[[nodiscard]] std::optional<WalPosition> load_wal_position(Database& db);
[[nodiscard]] std::uint64_t wal_position_check(WalPosition position);

}  // namespace boato
