// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_file.hpp"

#include "node/host/storage/line_file.hpp"
#include "node/loop/loop.hpp"

#include <cstring>
#include <mutex>

namespace boato {
namespace {

constexpr std::string_view device_file_format = "boato-devices-1";
constexpr std::size_t device_spare_lines = 1000;
constexpr Duration device_write_every = std::chrono::milliseconds{200},
                   device_write_retry_after = std::chrono::seconds{30};

}  // namespace

// It outlives the DeviceFile while the thread pool has its work.
struct DeviceFile::Writer {
  std::string path;
  bool running = false;  // loop thread
  std::mutex mutex{};    // guards the rest
  std::string lines{};
  bool replaces = false;
  int error = 0;  // It stays until the file has been replaced.

  int write(LineWrite how) {
    const std::lock_guard lock{mutex};
    const std::string taken = std::exchange(lines, {});
    if (std::exchange(replaces, false))
      error = write_line_file(path, device_file_format, taken, LineWrite::replace);
    else if (error == 0 && (!taken.empty() || how == LineWrite::append_and_sync))
      error = write_line_file(path, device_file_format, taken, how);
    return error;
  }
};

DeviceFile::DeviceFile(Loop& loop, HostLog& log, DeviceTable& table, std::string path)
    : loop_{loop}, log_{log}, table_{table} {
  if (path.empty()) return;
  const LineFile file = read_line_file(path, device_file_format);
  if (!file.problem.empty()) log_.write("devices.unreadable", {.level = "warn", .reason = file.problem});
  if (file.is_newer) return;
  for (const std::string& item : file.items)
    if (report::DeviceRecord record; report::decode(item, record))
      table.merge(std::move(record), DeviceTable::Source::file);
  file_lines_ = file.items.size();
  must_replace_ = file.items.empty() || !file.problem.empty();
  writer_ = std::make_shared<Writer>(std::move(path));
}

DeviceFile::~DeviceFile() {
  if (!writer_) return;
  if (is_outdated_) hand_over();
  writer_->write(LineWrite::append);
}

void DeviceFile::add(const report::DeviceRecord& record) {
  if (!writer_) return;
  is_outdated_ = true;
  must_replace_ = must_replace_ || ++file_lines_ > 2 * table_.all().size() + device_spare_lines;
  if (!must_replace_) lines_ += checked_line(report::encode(record));
}

void DeviceFile::hand_over() {
  const std::lock_guard lock{writer_->mutex};
  if (std::exchange(must_replace_, false) || writer_->error != 0) {
    lines_.clear();
    for (const auto& [id, entry] : table_.all()) lines_ += checked_line(report::encode(entry.record));
    file_lines_ = table_.all().size();
    writer_->lines.clear();
    writer_->replaces = true;
  }
  writer_->lines += std::exchange(lines_, {});
  is_outdated_ = false;
}

Time DeviceFile::next_deadline() const { return is_outdated_ && !writer_->running ? write_at_ : never; }

void DeviceFile::step(Time now) {
  if (!writer_ || writer_->running) return;
  if (std::exchange(is_unchecked_, false) && writer_->error != 0) {
    log_.line(now, LinkId{}, "devices.write_failed",
              {.level = "warn", .reason = std::strerror(writer_->error)});
    is_outdated_ = true;
    write_at_ = now + device_write_retry_after;
  }
  if (!is_outdated_ || now < write_at_) return;
  hand_over();
  write_at_ = now + device_write_every;
  is_unchecked_ = writer_->running = true;
  loop_.run_job([writer = writer_] { writer->write(LineWrite::append); },
                [writer = writer_] { writer->running = false; });
}

int DeviceFile::sync() {
  if (!writer_ || table_.all().empty()) return 0;
  hand_over();
  const int error = writer_->write(LineWrite::append_and_sync);
  is_outdated_ = error != 0;
  return error;
}

}  // namespace boato
