// SPDX-License-Identifier: Apache-2.0
#include "node/store/raw_file.hpp"

#include "node/util/file_handle.hpp"

#include <sqlite3.h>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

namespace boato {
namespace {

// SQLite's Unix layer takes the length of a write modulo 128 KiB.
constexpr std::size_t raw_write_bytes_max = std::size_t{64} << 10;

}  // namespace

struct RawFile::Open {
  std::vector<std::max_align_t> room;
  std::vector<char> name;
  bool default_vfs = false;
  [[nodiscard]] sqlite3_file* file() { return reinterpret_cast<sqlite3_file*>(room.data()); }
  [[nodiscard]] const sqlite3_io_methods& io() { return *file()->pMethods; }
};

void RawFile::Close::operator()(Open* open) const {
  open->io().xClose(open->file());
  delete open;
}

RawFile::RawFile(const std::string& path, const char* vfs, Mode mode) {
  sqlite3_vfs* system = sqlite3_vfs_find(vfs);
  if (system == nullptr) return;
  auto open = std::make_unique<Open>();
  open->room.resize(static_cast<std::size_t>(system->szOsFile) / sizeof(std::max_align_t) + 1);
  // The file systems of SQLite want a whole path that ends with two zeros.
  open->name.resize(static_cast<std::size_t>(system->mxPathname) + 2);
  const int resolved = system->xFullPathname(system, path.c_str(), system->mxPathname, open->name.data());
  if (resolved != SQLITE_OK && resolved != SQLITE_OK_SYMLINK) return;
  // A super-journal is the kind of file that SQLite opens without locks and names as it is told.
  const int kind = SQLITE_OPEN_SUPER_JOURNAL;
  const int flags =
      mode == Mode::read_only ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
  if (system->xOpen(system, open->name.data(), open->file(), kind | flags, nullptr) != SQLITE_OK) return;
  open->default_vfs = vfs == nullptr;
  file_.reset(open.release());
}

bool RawFile::sync_folder(const std::string& folder, const char* vfs) {
  if (vfs != nullptr) return true;
  const FileHandle handle{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  return handle.get() >= 0 &&
         (::fsync(handle.get()) == 0 || errno == EINVAL);  // Some file systems sync no folders.
}

// SQLite's Unix layer takes every error for an absent file.
bool RawFile::exists(const std::string& path, const char* vfs) {
  if (vfs == nullptr) return ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
  sqlite3_vfs* system = sqlite3_vfs_find(vfs);
  int found = 0;
  return system->xAccess(system, path.c_str(), SQLITE_ACCESS_EXISTS, &found) != SQLITE_OK || found != 0;
}

bool RawFile::remove(const std::string& path, const char* vfs) {
  sqlite3_vfs* system = sqlite3_vfs_find(vfs);
  const int code = system->xDelete(system, path.c_str(), 1);
  return code == SQLITE_OK || code == SQLITE_IOERR_DELETE_NOENT;
}

bool RawFile::read(std::uint64_t offset, std::span<std::byte> out) {
  if (!file_) return false;
  const int code = file_->io().xRead(file_->file(), out.data(), static_cast<int>(out.size()),
                                     static_cast<sqlite3_int64>(offset));
  is_unreadable_ |= code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ;
  return code == SQLITE_OK;
}

bool RawFile::rewrite() {
  const std::uint64_t end = size();
  std::vector<std::byte> buffer;
  for (std::uint64_t at = 0; at < end; at += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(raw_write_bytes_max, end - at));
    if (!read(at, buffer) || !write(at, buffer)) return false;
  }
  return file_ && !is_unreadable_ && (end == 0 || sync());
}

bool RawFile::write(std::uint64_t offset, Bytes bytes) {
  int code = file_ ? SQLITE_OK : SQLITE_CANTOPEN;
  for (std::size_t done = 0; code == SQLITE_OK && done < bytes.size(); done += raw_write_bytes_max) {
    const std::size_t size = std::min(raw_write_bytes_max, bytes.size() - done);
    code = file_->io().xWrite(file_->file(), bytes.data() + done, static_cast<int>(size),
                              static_cast<sqlite3_int64>(offset) + static_cast<sqlite3_int64>(done));
  }
  out_of_space_ = code == SQLITE_FULL || (code == SQLITE_IOERR_WRITE && errno == EDQUOT);
  return code == SQLITE_OK;
}

bool RawFile::allocate(std::uint64_t size) {
  if (!file_) return false;
  // Written zeros are slow, and a compressing file system assigns no blocks to them. SQLite's size hint is no
  // help, because Debian's build answers it by writing to each block.
  if (file_->default_vfs) {
    const FileHandle file{::open(file_->name.data(), O_RDWR | O_CLOEXEC)};
    const int error = ::posix_fallocate(file.get(), 0, static_cast<off_t>(size));
    if (error == 0 || error == ENOSPC) return error == 0;
  }
  const std::vector<std::byte> zeros(raw_write_bytes_max);
  for (std::uint64_t at = this->size(); at < size; at += zeros.size())
    if (!write(at, Bytes{zeros}.first(std::min<std::uint64_t>(zeros.size(), size - at)))) return false;
  return true;
}

bool RawFile::truncate(std::uint64_t size) {
  return file_ && file_->io().xTruncate(file_->file(), static_cast<sqlite3_int64>(size)) == SQLITE_OK;
}

bool RawFile::sync() { return file_ && file_->io().xSync(file_->file(), SQLITE_SYNC_FULL) == SQLITE_OK; }

std::uint64_t RawFile::size() {
  sqlite3_int64 size = 0;
  if (!file_) return 0;
  if (file_->io().xFileSize(file_->file(), &size) != SQLITE_OK) {
    is_unreadable_ = true;
    return 0;
  }
  return static_cast<std::uint64_t>(size);
}

}  // namespace boato
