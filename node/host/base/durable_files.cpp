// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/durable_files.hpp"

#include "node/util/file_handle.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <utility>

namespace boato {
namespace {

std::string parent_folder(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const std::string parent = std::filesystem::path{path}.parent_path();
  return parent.empty() ? "." : parent;
}

bool make_folder_with_mode(const std::string& path, mode_t mode) {
  if (::mkdir(path.c_str(), mode) == 0) return sync_parent(path);
  if (errno != ENOENT) return errno == EEXIST;
  const std::string parent = parent_folder(path);
  if (parent == path || !make_folder_with_mode(parent, 0777)) return false;
  return ::mkdir(path.c_str(), mode) == 0 ? sync_parent(path) : errno == EEXIST;
}

// NFS has no RENAME_NOREPLACE, and FAT has no hard links. exFAT through FUSE has neither, so an empty file
// reserves the name there.
bool rename_to_free_name(const std::string& from, const std::string& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) return true;
  if (errno == EEXIST) return false;
  if (::link(from.c_str(), to.c_str()) == 0) {
    ::unlink(from.c_str());
    return true;
  }
  if (!FileHandle{::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)}) return false;
  if (std::rename(from.c_str(), to.c_str()) == 0) return true;
  const int error = errno;
  ::unlink(to.c_str());
  errno = error;
  return false;
}

}  // namespace

bool sync_parent(const std::string& path) {
  const int folder = ::open(parent_folder(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return errno == EACCES;  // a folder without read permission cannot be synced
  const int error = ::fsync(folder) == 0 ? 0 : errno;
  ::close(folder);
  errno = error;
  return error == 0 || error == EINVAL;  // some file systems do not sync folders
}

bool make_folder(const std::string& path) { return make_folder_with_mode(path, 0700); }

NewFile::NewFile(std::string path)
    : path_{std::move(path)},
      temporary_{parent_folder(path_) + "/.boato-XXXXXX"},
      fd_{::mkostemp(temporary_.data(), O_CLOEXEC)},
      error_{fd_ < 0 ? errno : 0} {}

NewFile::~NewFile() {
  if (fd_ < 0) return;
  ::close(fd_);
  if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

void NewFile::write(std::string_view bytes) {
  if (error_ == 0 && !write_all(fd_, bytes)) error_ = errno;
}

bool NewFile::sync() {
  errno = error_;
  return error_ == 0 && ::fsync(fd_) == 0;
}

bool NewFile::create() {
  if (!sync()) return false;
  if (!rename_to_free_name(temporary_, path_)) return false;
  temporary_.clear();
  return sync_parent(path_);
}

bool NewFile::replace() {
  if (!sync() || std::rename(temporary_.c_str(), path_.c_str()) != 0) return false;
  temporary_.clear();
  return sync_parent(path_);
}

}  // namespace boato
