// SPDX-License-Identifier: Apache-2.0
// Keeps the catalog file current. It appends new declarations, and replaces the file after any other change.
// It writes on libuv's thread pool, one write at a time. Loop thread only.
#pragma once

#include "node/host/delivery/log.hpp"
#include "node/host/storage/catalog_file.hpp"

#include <uv.h>

#include <cstdint>
#include <optional>
#include <string>

namespace boato {

class PeerCore;

class CatalogKeeper {
 public:
  // `stored` is what the file contains now.
  CatalogKeeper(uv_loop_t& loop, HostLog& log, std::string path, Catalog stored)
      : loop_{loop}, log_{log}, path_{std::move(path)}, catalog_{std::move(stored)} {}
  CatalogKeeper(const CatalogKeeper&) = delete;
  CatalogKeeper& operator=(const CatalogKeeper&) = delete;

  // Starts a write if declarations or neighbours have changed. The loop must run until the write has ended.
  void update(Time now, const PeerCore& core);
  // The file has all declarations that the core knows, or it cannot be written.
  [[nodiscard]] bool current(const PeerCore& core) const;
  // Why the file lacks a declaration or removal, if current() holds only because a write has failed.
  [[nodiscard]] std::optional<Error> failure() const {
    return !writing_ && unwritten_ ? error_ : std::nullopt;
  }

 private:
  // Puts the current neighbours first. True: one of them is new.
  bool note_neighbours(const PeerCore& core);
  void write();  // on the thread pool
  void on_written();

  uv_loop_t& loop_;
  HostLog& log_;
  const std::string path_;
  Catalog catalog_;             // the thread pool reads it while `writing_`
  Declarations added_;          // the same; empty if the write replaces the file
  std::uint64_t revision_ = 0;  // of catalog_.declarations
  uv_work_t work_{};
  std::optional<Error> error_;  // of the last write
  bool writing_ = false;
  bool appendable_ = false;  // this process wrote the file, and its last write succeeded
  bool unwritten_ = false;   // catalog_.declarations differ from the file
  Time next_check_{};        // for new neighbours, and for a retry
};

}  // namespace boato
