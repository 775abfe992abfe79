// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/line_file.hpp"

#include "node/host/base/durable_files.hpp"
#include "node/host/storage/catalog_file.hpp"
#include "node/util/file_handle.hpp"

#include <sodium.h>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace boato {
namespace {

// SipHash with a key of zeros. It only detects damage.
std::string line_checksum(std::string_view item) {
  constexpr std::array<unsigned char, crypto_shorthash_KEYBYTES> key{};
  std::array<unsigned char, crypto_shorthash_BYTES> sum{};
  crypto_shorthash(sum.data(), reinterpret_cast<const unsigned char*>(item.data()), item.size(), key.data());
  return encode_file_item(std::as_bytes(std::span{sum}));
}

}  // namespace

std::string checked_line(std::string_view item) {
  return encode_file_item(bytes(item)) + ' ' + line_checksum(item) + '\n';
}

LineFile read_line_file(const std::string& path, std::string_view format) {
  LineFile read;
  std::ifstream file{path};
  if (!file && errno != ENOENT) read.problem = path + " cannot be read: " + std::strerror(errno);
  if (!file) return read;
  std::string line;
  std::getline(file, line);
  read.is_newer = line != format && line.starts_with(format.substr(0, format.rfind('-') + 1));
  if (read.is_newer) {
    read.problem = path + " was written by a newer version of boato, so new changes are kept in memory only";
    return read;
  }
  std::size_t damaged = line == format ? 0 : 1;
  while (std::getline(file, line)) {
    const auto item = decode_file_item(std::string_view{line}.substr(0, line.find(' ')));
    if (item && !file.eof() && checked_line(text(*item)) == line + '\n')
      read.items.emplace_back(text(*item));
    else
      ++damaged;
  }
  if (damaged > 0) read.problem = path + " has damaged lines, which are skipped: " + std::to_string(damaged);
  return read;
}

int write_line_file(const std::string& path, std::string_view format, std::string_view lines, LineWrite how) {
  if (how == LineWrite::replace) {
    NewFile file{path};
    file.write(std::string{format} + '\n');
    file.write(lines);
    return file.replace() ? 0 : errno;
  }
  const FileHandle file{::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC)};
  const ssize_t written = file ? ::write(file.get(), lines.data(), lines.size()) : -1;
  if (written < 0) return errno;
  if (std::cmp_not_equal(written, lines.size())) return ENOSPC;
  return how == LineWrite::append || ::fdatasync(file.get()) == 0 ? 0 : errno;
}

}  // namespace boato
