// SPDX-License-Identifier: Apache-2.0
// Stores the device table in the file `devices`, a line file with the format "boato-devices-1". Each line is
// a DeviceRecord. Changes are appended, and the file is replaced when half of its lines are outdated.
// Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "node/host/devices/device_table.hpp"

#include <memory>
#include <string>

namespace boato {

class Loop;

class DeviceFile {
 public:
  // Reads the file into the table. With an empty path, the table is in memory only.
  DeviceFile(Loop& loop, HostLog& log, DeviceTable& table, std::string path);
  ~DeviceFile();  // writes what is left
  DeviceFile(const DeviceFile&) = delete;
  DeviceFile& operator=(const DeviceFile&) = delete;

  void add(const report::DeviceRecord& record);
  // Starts a write on the loop's pool if one is due.
  void step(Time now);
  [[nodiscard]] Time next_deadline() const;
  // Waits until all changes are on disk. Returns 0 or an errno value.
  [[nodiscard]] int sync();

 private:
  struct Writer;

  void hand_over();

  Loop& loop_;
  HostLog& log_;
  const DeviceTable& table_;
  std::shared_ptr<Writer> writer_;  // null without a file
  std::string lines_;               // not handed to the writer yet
  std::size_t file_lines_ = 0;      // including those
  bool must_replace_ = false;       // The file is missing or damaged.
  bool is_outdated_ = false;
  bool is_unchecked_ = false;  // The result of the last write has not been looked at.
  Time write_at_{};
};

}  // namespace boato
