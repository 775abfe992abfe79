// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/identity_file.hpp"

#include "node/host/base/durable_files.hpp"
#include "node/host/base/private_descriptors.hpp"
#include "node/util/system_fault.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/base/incarnation.hpp"

#include <sodium.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace boato {
namespace {

// An open file, closed at the end.
struct File {
  int fd = -1;
  explicit File(int f) : fd{f} {}
  ~File() {
    if (fd >= 0) ::close(fd);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
};

// A container runtime mounts a secret read-only, with an owner and a mode that the container cannot change.
// A read-only root, as systemd gives it to a service, does not count.
bool is_mounted_secret(int fd) {
  struct statvfs mount {};
  if (::fstatvfs(fd, &mount) != 0 || (mount.f_flag & ST_RDONLY) == 0) return false;
  struct statx file {
  }, root{};
  if (::statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &file) != 0 ||
      ::statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) != 0)
    return false;
  return (file.stx_mask & STATX_MNT_ID) == 0 || file.stx_mnt_id != root.stx_mnt_id;
}

// A path that leads through a link to nothing is on a volume that may still be mounted.
Error path_fault(const std::string& path, const std::string& what) {
  Error fault = system_fault(what);
  std::error_code ignored;
  for (std::filesystem::path part = path; cause_of(fault) == ENOENT && part.has_relative_path();
       part = part.parent_path())
    if (std::filesystem::is_symlink(part, ignored) && !std::filesystem::exists(part, ignored))
      return caused_by(
          ENODEV, {Errc::bad_config, what + ": " + part.string() + " is a link to a missing folder or file"});
  return fault;
}

Result<std::string> read_secret(const std::string& path, const char* what,
                                KeyReaders readers = KeyReaders::owner) {
  const File file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  if (file.fd < 0) return path_fault(path, std::string{what} + " " + path + " cannot be read");
  struct stat info {};
  if (::fstat(file.fd, &info) != 0) return system_fault(path);
  if (!S_ISREG(info.st_mode)) return Error{Errc::bad_config, path + " is not a file"};
  const bool shared =
      (readers == KeyReaders::group && (info.st_mode & 077) == S_IRGRP) || is_mounted_secret(file.fd);
  if ((info.st_mode & 077) != 0 && !shared)
    return Error{
        Errc::bad_config,
        std::string{what} + " " + path + " is accessible to other users: chmod 600 '" + path + "'" +
            ((info.st_mode & S_IXUSR) != 0 ? ", or mount a FAT or exFAT volume with umask=077" : "")};
  // Root invites hosts with the network key of the system node.
  const bool is_for_root = readers == KeyReaders::group && ::geteuid() == 0;
  if (info.st_uid != ::geteuid() && !shared && !is_for_root)
    return Error{Errc::bad_config, std::string{what} + " " + path +
                                       " belongs to another user: chown it, or use a file of your own"};
  std::array<char, 256> text{};
  const auto size = ::read(file.fd, text.data(), text.size());
  if (size < 0) return system_fault(path);
  return std::string{text.data(), static_cast<std::size_t>(size)};
}

bool parse_key(std::string_view text, Key32& key) {
  if (text.size() == key.size()) {
    std::memcpy(key.data(), text.data(), key.size());
    return true;
  }
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // a byte order mark
  std::size_t size = 0;
  return sodium_hex2bin(key.data(), key.size(), text.data(), text.size(), " \t\r\n\v\f", &size, nullptr) ==
             0 &&
         size == key.size();
}

Result<void> create_file(const std::string& path, std::string_view text) {
  NewFile file{path};
  file.write(text);
  if (file.create()) return {};
  if (errno == EEXIST)
    return Error{Errc::bad_config, path + " already exists: remove it first, or choose another name"};
  return system_fault(path + " cannot be created");
}

}  // namespace

// Only for files of the data folder. The temporary name is fixed, so that crashes leave at most one file.
Result<void> replace_file(const std::string& path, std::string_view text) {
  const std::string fresh = path + ".new";
  ::unlink(fresh.c_str());
  const File file{::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (file.fd < 0) return system_fault(fresh + " cannot be created");
  errno = ENOSPC;  // the cause of a short write
  if (::write(file.fd, text.data(), text.size()) != static_cast<ssize_t>(text.size()) ||
      ::fsync(file.fd) != 0)
    return system_fault(fresh + " cannot be written");
  if (::rename(fresh.c_str(), path.c_str()) != 0 || !sync_parent(path))
    return system_fault(path + " cannot be replaced");
  return {};
}

Result<DataFolder> DataFolder::open(const std::string& path) {
  if (!make_folder(path)) return path_fault(path, "the data folder " + path + " cannot be created");
  DataFolder result;
  result.path_ = path;
  const std::string lock = path + "/lock";
  result.lock_ = open_private([&] { return ::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600); });
  if (result.lock_ < 0) return path_fault(lock, lock + " cannot be opened");
  if (::flock(result.lock_, LOCK_EX | LOCK_NB) != 0)
    return caused_by(EWOULDBLOCK, {Errc::bad_config,
                                   "the data folder " + path +
                                       " is in use by another peer: stop that peer, or use another folder"});
  return result;
}

DataFolder::~DataFolder() {
  if (lock_ < 0) return;
  ::flock(lock_, LOCK_UN);  // a child that has just been forked may not have closed its copy yet
  close_private(lock_);
}

Result<Key32> DataFolder::identity(const Key32& fresh) const {
  const std::string path = path_ + "/identity";
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0 && errno == ENOENT) {
    if (::access((path_ + "/store").c_str(), F_OK) == 0 &&
        ::access((path_ + "/identity.pub").c_str(), F_OK) == 0)
      return Error{Errc::bad_config,
                   path + " is missing: restore it, or start a new node with an empty data folder"};
    ::unlink((path_ + "/identity.pub").c_str());
    const std::string_view raw{reinterpret_cast<const char*>(fresh.data()), fresh.size()};
    if (auto written = create_file(path, raw); !written) return written.error();
    return fresh;
  }
  return read_key_file(path, "the identity file");
}

Result<void> check_identity(const std::string& folder, const PeerId& id) {
  const std::string path = folder + "/identity.pub";
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return {};
  std::string known;
  if (std::ifstream{path} >> known && known == to_text(id)) return {};
  return Error{Errc::bad_config,
               folder + "/identity does not match " + path +
                   ", so one of them is damaged: restore it, or start a new node with an empty data folder"};
}

Result<void> DataFolder::confirm_identity(const PeerId& id) const {
  if (auto same = check_identity(path_, id); !same) return same;
  // On a full disk, a later start writes the file.
  if (const std::string path = path_ + "/identity.pub"; ::access(path.c_str(), F_OK) != 0)
    static_cast<void>(create_file(path, to_text(id) + '\n'));
  return {};
}

namespace {

Result<Incarnation> read_incarnation(const std::string& path) {
  std::uint64_t last = 0;
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 || errno != ENOENT) {
    const auto text = read_secret(path, "the file");
    if (!text) return text.error();
    const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), last);
    if (error != std::errc{})
      return Error{Errc::bad_config, path + " is damaged: check the clock, and remove that file"};
  }
  return Incarnation{last};
}

Result<void> write_incarnation(const std::string& path, Incarnation incarnation) {
  const std::string line = std::to_string(incarnation.raw()) + "\n";
  if (auto written = replace_file(path, line); !written) {
    // A full disk has no block for a new file. The device writes one sector whole or not at all.
    const File old{errno == ENOSPC || errno == EDQUOT ? ::open(path.c_str(), O_WRONLY | O_CLOEXEC) : -1};
    if (old.fd < 0 || ::write(old.fd, line.data(), line.size()) != std::ssize(line) || ::fsync(old.fd) != 0)
      return written.error();
  }
  return {};
}

}  // namespace

Incarnation fresh_incarnation(Incarnation last, std::uint64_t wall_us) {
  std::uint64_t random = 0;
  randombytes_buf(&random, sizeof random);
  return draw_incarnation(last, wall_us, random);
}

Result<Incarnation> DataFolder::next_incarnation(std::uint64_t wall_us) const {
  const auto last = read_incarnation(path_ + "/incarnation");
  if (!last) return last.error();
  const Incarnation next = fresh_incarnation(*last, wall_us);
  if (auto written = write_incarnation(path_ + "/incarnation", next); !written) return written.error();
  return next;
}

Result<bool> raise_incarnation(const std::string& folder, Incarnation least) {
  const auto last = read_incarnation(folder + "/incarnation");
  if (!last) return last.error();
  if (*last >= least) return false;
  if (auto written = write_incarnation(folder + "/incarnation", least); !written) return written.error();
  return true;
}

// The identity goes last, so that an interrupted call can be repeated.
Result<void> DataFolder::replace_identity(const Key32& seed) const {
  for (const char* name : {"/identity.pub", "/access", "/nodes", "/network-keys"})
    if (const std::string path = path_ + name; ::unlink(path.c_str()) != 0 && errno != ENOENT)
      return system_fault("cannot remove " + path);
  return replace_file(path_ + "/identity", {reinterpret_cast<const char*>(seed.data()), seed.size()});
}

Result<Key32> read_key_file(const std::string& path, const char* what, KeyReaders readers) {
  const auto text = read_secret(path, what, readers);
  if (!text) return text.error();
  Key32 key{};
  if (text->size() != key.size() && (text->starts_with("\xff\xfe") || text->starts_with("\xfe\xff")))
    return Error{Errc::bad_config,
                 std::string{what} + " " + path + " has a UTF-16 byte order mark: save it as UTF-8"};
  if (!parse_key(*text, key))
    return Error{Errc::bad_config, std::string{what} + " " + path +
                                       " is not a key: it must hold 32 bytes, or 64 hexadecimal digits"};
  return key;
}

Result<void> write_key_file(const std::string& path, const Key32& key) {
  return create_file(path, to_hex(std::as_bytes(std::span{key})) + "\n");
}

}  // namespace boato
