// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/result.hpp>

#include "node/util/file_handle.hpp"
#include "node/util/units.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

namespace boato {

// All that a descriptor gives until its end. Nothing: it cannot be read, and errno says why. EFBIG means more
// than `bytes_max`.
[[nodiscard]] inline std::optional<std::string> text_from(int fd, std::size_t bytes_max = SIZE_MAX) {
  std::string all;
  std::array<char, 65536> buffer{};
  while (true) {
    const ssize_t got = ::read(fd, buffer.data(), buffer.size());
    if (got == 0) return all;
    if (got > 0 && static_cast<std::size_t>(got) > bytes_max - all.size()) {
      errno = EFBIG;
      return std::nullopt;
    }
    if (got > 0) {
      all.append(buffer.data(), static_cast<std::size_t>(got));
    } else if (errno == EAGAIN) {
      // Somebody who shares the descriptor has made it non-blocking.
      pollfd wait{fd, POLLIN, 0};
      ::poll(&wait, 1, -1);
    } else if (errno != EINTR) {
      return std::nullopt;
    }
  }
}

// The same of a file that the user names. Not by std::ifstream: it opens a folder, and its iterators throw.
[[nodiscard]] inline std::optional<std::string> text_of_file(const std::string& path) {
  const FileHandle file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file) return std::nullopt;
  return text_from(file.get());
}

// Reads a file of at most `bytes_max`. Errors: bad_config, which names the file and the cause.
[[nodiscard]] inline Result<std::string> read_file(const std::string& path, std::size_t bytes_max) {
  const FileHandle file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (auto text = file ? text_from(file.get(), bytes_max) : std::nullopt) return std::move(*text);
  const std::string cause =
      errno == EFBIG ? "it is larger than the limit of " + size_text(bytes_max) : std::strerror(errno);
  return Error{Errc::bad_config, "cannot read " + path + ": " + cause};
}

}  // namespace boato
