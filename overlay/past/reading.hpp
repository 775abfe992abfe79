// SPDX-License-Identifier: Apache-2.0
// The machines of one subscription that reads the past, and those of a replica that gives it, side by side:
// composition only, peer_core passes between them.
#pragma once

#include "overlay/past/attachment.hpp"
#include "overlay/past/coverage.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/past/index_server.hpp"
#include "overlay/past/reader.hpp"
#include "overlay/past/state_transfer.hpp"
#include "overlay/past/teller.hpp"
#include "overlay/past/trimmer.hpp"

#include <algorithm>
#include <optional>

namespace boato {

struct Reading {
  PastReader reader;
  std::optional<Attachment> cursor;  // a durable subscription's
  Time opened{};
  Time look_at = never;   // whether it may begin
  Time close_by = never;  // closed by the application; its cursor is being saved
  std::uint64_t told_saved = 0;
  bool told_fenced = false;
  bool room = true;  // the application can take more
  // Of a total order: where it begins. A NumberedReader of the same id reads, once that is known.
  std::optional<PastStart> by_number{};
  // It has made a new cursor. In a total order, this is the last number before its start.
  std::optional<std::uint64_t> began_cursor{};
  bool passed_on = false;        // it does
  bool has_been_behind = false;  // The peer has lacked a quorum since then, so its newest number may be old.

  [[nodiscard]] bool closing() const { return close_by != never; }
  [[nodiscard]] bool begun() const { return reader.begun() || passed_on; }
  [[nodiscard]] bool takes() const { return reader.begun() && !closing() && !told_fenced; }
  [[nodiscard]] bool has_room() const {
    return room && !(cursor && (cursor->doubts() || cursor->stores_start()));
  }
  // The topic has other replicas now.
  void ask_anew(Time now) {
    reader.ask_anew(now);
    if (cursor) cursor->ask_anew(now);
  }
  [[nodiscard]] Time next_deadline() const {
    return std::min({look_at, close_by, takes() ? reader.next_deadline() : never,
                     cursor ? cursor->next_deadline() : never});
  }
};

struct Telling {
  PastTeller teller;
  CursorKeeper cursors;
  std::optional<StateTransfer> transfer{};  // it does not hold everything yet
  std::optional<Coverage> coverage{};       // This replica was replaced, and is about to delete its copy.
  Trimmer trimmer{};                        // idle unless the topic has checkpoints
  IndexServer index{};                      // idle unless the topic is an order channel on disk
  [[nodiscard]] Time next_deadline() const {
    return std::min({teller.next_deadline(), cursors.next_deadline(), trimmer.next_deadline(),
                     transfer ? transfer->next_deadline() : never});
  }
};

}  // namespace boato
