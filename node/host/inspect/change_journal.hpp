// SPDX-License-Identifier: Apache-2.0
// The changes that this node has observed. It keeps the newest ones of each area, also across a restart.
// Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "node/host/inspect/change_report.hpp"

#include <array>
#include <deque>
#include <memory>
#include <string>

namespace boato {

class Loop;

class ChangeJournal {
 public:
  static constexpr std::size_t area_entries_max = 1000;

  // Reads the file. With an empty path, the journal is in memory only.
  ChangeJournal(HostLog& log, std::string path);
  ~ChangeJournal();  // writes what is left
  ChangeJournal(const ChangeJournal&) = delete;
  ChangeJournal& operator=(const ChangeJournal&) = delete;

  void add(report::Change change);
  // Starts a write on the loop's pool if one is due. The loop must run until it has ended.
  void tick(Time now, Loop& loop);
  [[nodiscard]] report::Changes answer(std::uint64_t now_us, const PeerId& self,
                                       const report::ChangeQuestion& question) const;
  // The oldest first.
  [[nodiscard]] const std::deque<report::Change>& entries(report::ChangeArea area) const {
    return entries_.at(static_cast<std::size_t>(area));
  }

 private:
  struct Writer;

  void keep(report::Change change);
  void prepare_write();

  HostLog& log_;
  std::array<std::deque<report::Change>, report::areas> entries_;  // the oldest first
  std::shared_ptr<Writer> writer_;                                 // null without a file
  std::size_t unwritten_ = 0;
  std::string lines_;           // of the unwritten entries
  std::size_t file_lines_ = 0;  // 0: the next write replaces the file
  Time write_at_{};
};

}  // namespace boato
