// SPDX-License-Identifier: Apache-2.0
#include "node/store/space.hpp"

namespace boato {

Space space_of(const struct statvfs& info) {
  const std::uint64_t used =
      std::uint64_t{info.f_blocks} - std::min<std::uint64_t>(info.f_bfree, info.f_blocks);
  return {std::uint64_t{info.f_bavail} * info.f_frsize, (used + info.f_bavail) * info.f_frsize};
}

Space space_of(const std::string& folder) {
  struct statvfs info {};
  if (::statvfs(folder.c_str(), &info) != 0) return {};
  return space_of(info);
}

}  // namespace boato
