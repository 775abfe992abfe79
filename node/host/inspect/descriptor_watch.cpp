// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/descriptor_watch.hpp"

#include "overlay/core/inspect/tight_limits.hpp"

#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <string>

namespace boato {

void DescriptorWatch::check_limit(TightLimits& limits) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  std::error_code error;
  std::uint64_t used = 0;
  for (std::filesystem::directory_iterator at{"/proc/self/fd", error}, end; at != end; at.increment(error))
    ++used;
  limits.check("file descriptors (ulimit -n)",
               error == std::errc::too_many_files_open ? limit.rlim_cur : used, limit.rlim_cur);
}

void DescriptorWatch::tick(Time now, HostLog& log) {
  if (now < log_at_) return;
  const int probe = ::eventfd(0, EFD_CLOEXEC);
  if (probe >= 0) {
    ::close(probe);
    log_at_ = now + std::chrono::milliseconds{500};
    return;
  }
  std::string reason = "the system has no file descriptors left: raise fs.file-max";
  if (rlimit limit{}; errno == EMFILE && ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    reason = "too many open files: all " + std::to_string(limit.rlim_cur) +
             " file descriptors are in use, so new connections wait; raise the limit (ulimit -n)";
  else if (errno != ENFILE)
    return;
  log_at_ = now + std::chrono::seconds{10};
  log.write("descriptors.exhausted", {.level = "error", .reason = reason});
}

}  // namespace boato
