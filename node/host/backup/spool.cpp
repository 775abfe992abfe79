// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/spool.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace boato::backup {

Error Spool::failure() const {
  return {Errc::bad_config, "a temporary file in " + folder_ + " cannot be written: " + std::strerror(errno)};
}

Result<Spool> Spool::open(const std::string& folder) {
  Spool spool;
  spool.folder_ = folder;
  std::string path = folder + "/.boato-spool-XXXXXX";
  const int fd = ::mkostemp(path.data(), O_CLOEXEC);
  if (fd < 0) return spool.failure();
  ::unlink(path.c_str());
  spool.file_.reset(::fdopen(fd, "w"));
  if (spool.file_) return spool;
  ::close(fd);
  return spool.failure();
}

Result<Spool::Place> Spool::add(Bytes bytes) {
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size()) return failure();
  size_ += bytes.size();
  return Place{size_ - bytes.size(), bytes.size()};
}

Result<Bytes> Spool::read(Place place) {
  buffer_.resize(place.size);
  if (std::fflush(file_.get()) != 0 ||
      ::pread(::fileno(file_.get()), buffer_.data(), place.size, static_cast<off_t>(place.offset)) !=
          static_cast<ssize_t>(place.size))
    return failure();
  return Bytes{buffer_};
}

}  // namespace boato::backup
