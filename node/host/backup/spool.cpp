// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/spool.hpp"

#include "overlay/base/bytes.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstring>

namespace boato::backup {
namespace {

Error spool_failure() {
  return {Errc::bad_config, std::string{"a temporary file cannot be used: "} + std::strerror(errno)};
}

}  // namespace

Spool::Spool(FileHandle file) : file_{std::move(file)} { randombytes_buf(key_.raw.data(), key_.raw.size()); }

Digest Spool::checksum(Bytes entry) const {
  Digest sum;
  crypto_generichash(sum.raw.data(), sum.raw.size(), reinterpret_cast<const unsigned char*>(entry.data()),
                     entry.size(), key_.raw.data(), key_.raw.size());
  return sum;
}

bool Spool::flush() {
  if (waiting_.empty()) return true;
  if (::lseek(file_.get(), static_cast<off_t>(written_), SEEK_SET) < 0 || !write_all(file_.get(), waiting_))
    return false;
  written_ += waiting_.size();
  waiting_.clear();
  return true;
}

Result<std::uint64_t> Spool::add(Bytes entry) {
  constexpr std::size_t waiting_max = std::size_t{64} << 10;
  const std::uint64_t offset = size();
  std::array<std::byte, sizeof(std::uint32_t)> length{};
  put_be(length.data(), static_cast<std::uint32_t>(entry.size()));
  const Digest sum = checksum(entry);
  waiting_.append(text(Bytes{length})).append(text(view(sum))).append(text(entry));
  if (waiting_.size() >= waiting_max && !flush()) return spool_failure();
  return offset;
}

bool Spool::load(std::uint64_t& offset, std::size_t count) {
  errno = EIO;
  if (offset + count > written_) return false;
  loaded_.resize(count);
  offset += count;
  return ::pread(file_.get(), loaded_.data(), count, static_cast<off_t>(offset - count)) ==
         static_cast<ssize_t>(count);
}

Result<Bytes> Spool::read(std::uint64_t& offset) {
  if (!flush() || !load(offset, sizeof(std::uint32_t)) ||
      !load(offset, sizeof(Digest) + get_be<std::uint32_t>(bytes(loaded_).data())))
    return spool_failure();
  const Bytes entry = bytes(loaded_).subspan(sizeof(Digest));
  const Digest sum = checksum(entry);
  if (!loaded_.starts_with(text(view(sum)))) return spool_failure();
  return entry;
}

void Spool::clear() {
  written_ = 0;
  waiting_.clear();
}

}  // namespace boato::backup
