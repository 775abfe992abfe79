// SPDX-License-Identifier: Apache-2.0
#include "node/store/file_system.hpp"

#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string_view>

namespace boato {
namespace {

// The f_type of statfs(2). <linux/magic.h> lacks those of ZFS and bcachefs.
constexpr std::uint32_t btrfs_type = 0x9123683e, zfs_type = 0x2fc12fc1, bcachefs_type = 0xca451a4e,
                        f2fs_type = 0xf2f52010, nilfs_type = 0x3434;

constexpr std::string_view network_types[]{"nfs",    "nfs4", "cifs",      "smb3",      "9p",
                                           "afs",    "ceph", "ceph-fuse", "coda",      "lustre",
                                           "beegfs", "gpfs", "vboxsf",    "glusterfs", "sshfs",
                                           "rclone", "s3fs", "gcsfuse",   "juicefs",   "mountpoint-s3"};

// Only the mount table tells one FUSE file system from another. It writes their types as "fuse.sshfs".
std::string mounted_type(const std::string& folder) {
  struct stat facts {};
  if (::stat(folder.c_str(), &facts) != 0) return {};
  const std::string device = std::to_string(major(facts.st_dev)) + ':' + std::to_string(minor(facts.st_dev));
  std::ifstream mounts{"/proc/self/mountinfo"};
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream fields{line};
    std::string field;
    if (!(fields >> field >> field >> field) || field != device) continue;
    while (fields >> field)
      if (field == "-" && fields >> field) return field;
  }
  return {};
}

}  // namespace

std::optional<std::string> network_file_system(const std::string& folder) {
  std::string type = mounted_type(folder);
  if (type.starts_with("fuse.")) type.erase(0, type.find('.') + 1);
  return std::ranges::count(network_types, type) > 0 ? std::optional{type} : std::nullopt;
}

bool is_copy_on_write(const std::string& folder) {
  constexpr std::uint32_t types[]{btrfs_type, zfs_type, bcachefs_type, f2fs_type, nilfs_type};
  struct statfs facts {};
  return ::statfs(folder.c_str(), &facts) == 0 &&
         std::ranges::count(types, static_cast<std::uint32_t>(facts.f_type)) > 0;
}

}  // namespace boato
