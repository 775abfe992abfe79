// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/reloaded_tls.hpp"

#include <sys/stat.h>

#include <utility>

namespace boato {

ReloadedTls::ReloadedTls(std::vector<std::string> paths, Loader loader)
    : paths_{std::move(paths)}, loader_{std::move(loader)} {
  load();
}

// The time of the last status change also moves when a file is replaced, or gets another mode.
std::vector<std::int64_t> ReloadedTls::read_stamps() const {
  std::vector<std::int64_t> stamps;
  for (const std::string& path : paths_) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) status = {};
    stamps.insert(stamps.end(), {static_cast<std::int64_t>(status.st_ino), status.st_size,
                                 status.st_ctim.tv_sec, status.st_ctim.tv_nsec});
  }
  return stamps;
}

void ReloadedTls::load() {
  stamps_ = read_stamps();
  auto loaded = loader_();
  error_ = loaded ? "" : loaded.error().detail;
  if (loaded) context_ = std::move(*loaded);
}

void ReloadedTls::refresh() {
  if (!error_.empty() || read_stamps() != stamps_) load();
}

const transport::TlsContext& ReloadedTls::current() {
  if (read_stamps() != stamps_) load();
  return context_;
}

}  // namespace boato
