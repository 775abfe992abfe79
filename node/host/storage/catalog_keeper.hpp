// SPDX-License-Identifier: Apache-2.0
// Keeps the files `catalog` and `nodes` current. It appends changed declarations to the catalog, and replaces
// the file when its size has doubled or the neighbours have changed. The catalog goes first, because a vote
// is dropped when its topic is in the catalog. It writes on the loop's pool, one write at a time. Loop
// thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "node/host/storage/catalog_file.hpp"
#include "overlay/fleet/saved_fleet.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace boato {

class Directory;
class Loop;
class PeerCore;

class CatalogKeeper {
 public:
  // `stored` and `fleet` are what the files contain now.
  CatalogKeeper(Loop& loop, HostLog& log, std::string path, Catalog stored, std::string nodes_path,
                SavedFleet fleet)
      : loop_{loop},
        log_{log},
        path_{std::move(path)},
        nodes_path_{std::move(nodes_path)},
        catalog_{std::move(stored)},
        fleet_{std::move(fleet)} {}
  CatalogKeeper(const CatalogKeeper&) = delete;
  CatalogKeeper& operator=(const CatalogKeeper&) = delete;

  // Starts a write if declarations or neighbours have changed. The loop must run until the write has ended.
  void update(Time now, const PeerCore& core);
  // The files have the core's state of this PeerCore::state_revision(), or they cannot be written.
  [[nodiscard]] bool has_tried(std::uint64_t revision) const { return tried_state_ >= revision; }
  // The revision that the files have.
  [[nodiscard]] std::uint64_t stored_revision() const { return stored_state_; }
  // Why the file lacks a declaration or removal, if has_tried() holds only because a write has failed.
  [[nodiscard]] std::optional<Error> failure() const { return unwritten_ ? failure_ : std::nullopt; }

 private:
  // Puts the current neighbours first. True: one of them is new.
  bool note_neighbours(const PeerCore& core);
  void collect_declarations(const Directory& directory);
  void write();  // on the thread pool
  void on_written();

  Loop& loop_;
  HostLog& log_;
  const std::string path_, nodes_path_;
  // The thread pool reads it while `writing_`. It has declarations only at the start and during a
  // replacement.
  Catalog catalog_;
  std::size_t lines_left_ = 0;  // that may be appended
  Declarations added_;          // the same; empty if the write replaces the file
  SavedFleet fleet_;            // the same
  std::uint64_t state_ = 0, tried_state_ = 0,
                stored_state_ = 0;  // of the last update, write and successful write
  std::uint64_t revision_ = 0;      // of the declarations in the last write
  std::optional<Error> error_;      // of the write that runs, or else of the last one
  std::optional<Error> failure_;    // of the last write that has ended
  bool catalog_due_ = false, nodes_due_ = false;
  bool writing_ = false;
  bool appendable_ = false;  // this process wrote the file, and its last write succeeded
  bool unwritten_ = false;   // the file lacks a declaration
  Time next_check_{};        // for new neighbours, and for a retry
};

}  // namespace boato
