// SPDX-License-Identifier: Apache-2.0
#include "node/store/wal_writer.hpp"

#include "node/store/checksum.hpp"
#include "overlay/base/bytes.hpp"

#include <cerrno>
#include <cstring>

namespace boato {
namespace {

// A sync is faster if the file has not grown, because the file system then needs no commit of its own. The
// file therefore grows ahead of small records. For large ones, the zeros would cost more than they save.
constexpr std::size_t small_record_bytes = std::size_t{16} << 10;
constexpr std::size_t zeros_bytes = std::size_t{128} << 10, page_bytes = 4096;
constexpr std::size_t kept_buffer_bytes = std::size_t{4} << 20;

}  // namespace

void WalWriter::start_segment(std::uint32_t segment) {
  file_.reset();
  end_ = {segment, 0};
}

std::uint64_t WalWriter::add_payload(Bytes payload) {
  const std::uint64_t location = end_.location() + record_.size();
  record_.insert(record_.end(), payload.begin(), payload.end());
  return location;
}

void WalWriter::discard_payloads() {
  record_.resize(wal_header_bytes);
  if (record_.capacity() > kept_buffer_bytes) record_.shrink_to_fit();
}

Trouble WalWriter::append(std::uint64_t commit, Bytes changes) {
  ByteWriter header{record_};
  header.bytes(bytes(wal_magic));
  header.be(static_cast<std::uint32_t>(record_.size() - wal_header_bytes));
  header.be(static_cast<std::uint32_t>(changes.size()));
  header.be(commit);
  record_.insert(record_.end(), changes.begin(), changes.end());
  std::array<std::byte, wal_checksum_bytes> checksum{};
  put_be(checksum.data(), checksum64(record_, end_.location()));
  record_.insert(record_.end(), checksum.begin(), checksum.end());
  errno = 0;
  Trouble trouble = file_ ? Trouble::none : open();
  if (trouble == Trouble::none) trouble = write();
  discard_payloads();
  return trouble;
}

// A lack of descriptors or of space can pass, so the commit is retried.
Trouble WalWriter::open() {
  RawFile file{folder_.file(end_.segment), folder_.vfs, RawFile::Mode::read_write};
  if (!file.is_open())
    return failure(errno == ENOSPC || errno == EDQUOT ? Trouble::full : Trouble::scarce, "created");
  if (!file.truncate(0)) return failure(Trouble::failed, "emptied");
  if (!RawFile::sync_folder(folder_.path, folder_.vfs))
    return failure(errno == EMFILE || errno == ENFILE ? Trouble::scarce : Trouble::failed,
                   "synced with its folder");
  file_ = std::move(file);
  file_bytes_ = 0;
  return Trouble::none;
}

Trouble WalWriter::write() {
  if (!file_->write(end_.offset, record_))
    return failure(file_->out_of_space() ? Trouble::full : Trouble::failed, "written");
  const std::uint64_t end = end_.offset + record_.size();
  if (end > file_bytes_ && record_.size() <= small_record_bytes && !extend_with_zeros(end))
    return failure(Trouble::failed, "written");
  if (!file_->sync()) return failure(Trouble::failed, "synced");
  // Writes to a deleted file succeed.
  if (!RawFile::exists(folder_.file(end_.segment), folder_.vfs)) return failure(Trouble::damaged, "found");
  end_.offset = static_cast<std::uint32_t>(end);
  return Trouble::none;
}

// The log works without the zeros, so a lack of space is no failure. After one large write, Linux may cache
// the range as a unit, and write all of it again for each record. The zeros therefore go page by page.
bool WalWriter::extend_with_zeros(std::uint64_t from) {
  static constexpr std::array<std::byte, page_bytes> zeros{};
  file_bytes_ = (from + zeros_bytes) / page_bytes * page_bytes;
  for (std::uint64_t at = from; at < file_bytes_; at += page_bytes - at % page_bytes)
    if (!file_->write(at, Bytes{zeros}.subspan(at % page_bytes))) return file_->out_of_space();
  return true;
}

Trouble WalWriter::failure(Trouble trouble, const char* what) {
  const int error = errno;
  why_ = folder_.file(end_.segment) + " cannot be " + what;
  if (error != 0) why_ += std::string{" ("} + std::strerror(error) + ')';
  return trouble;
}

}  // namespace boato
