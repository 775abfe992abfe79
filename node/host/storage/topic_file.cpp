// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/topic_file.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/contract.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

namespace boato {
namespace {

constexpr std::string_view magic = "boato-topic-1\n";
constexpr std::size_t block_bytes = std::size_t{1} << 20;  // hashed and written at a time
enum Record : std::uint8_t { record_end = 0, record_head = 1, record_batch = 2 };

// The digest of a file follows its blocks, so that neither side holds more than one for it.
Digest chained(const Digest& before, Bytes block) {
  const std::array parts{view(before), block};
  return fast_crypto().hash(personal("boato/1 file"), parts);
}

Error wrong(const std::string& path, const std::string& why) {
  return {Errc::bad_config, path + " " + why + "; nothing was published"};
}

}  // namespace

TopicFileWriter::TopicFileWriter(std::string path, const TopicFileHead& head)
    : path_{std::move(path)}, part_{path_ + ".part"} {
  fd_ = ::open(part_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd_ < 0) error_ = errno;
  std::array<std::byte, 1024> room;
  std::array<std::byte, wire::contract_bytes_max> contract_room;
  const Bytes contract = wire::encode_contract(head.contract, contract_room);
  ByteWriter out{room};
  out.bytes(bytes(magic));
  out.be(std::uint8_t{record_head});
  out.bytes(view(head.network));
  out.bytes(view(head.topic));
  out.be(static_cast<std::uint16_t>(head.name.size()));
  out.bytes(bytes(head.name));
  out.be(static_cast<std::uint16_t>(contract.size()));
  out.bytes(contract);
  write(out.written());
}

TopicFileWriter::~TopicFileWriter() {
  if (fd_ < 0) return;
  ::close(fd_);
  ::unlink(part_.c_str());
}

void TopicFileWriter::write(Bytes some) {
  while (!some.empty()) {
    const std::size_t n = std::min(some.size(), block_bytes - waiting_.size());
    waiting_.insert(waiting_.end(), some.begin(), some.begin() + static_cast<std::ptrdiff_t>(n));
    some = some.subspan(n);
    if (waiting_.size() == block_bytes) flush();
  }
}

void TopicFileWriter::flush() {
  if (waiting_.empty()) return;
  chain_ = chained(chain_, waiting_);
  for (std::size_t at = 0; at < waiting_.size() && error_ == 0;) {
    const ssize_t n = ::write(fd_, waiting_.data() + at, waiting_.size() - at);
    if (n >= 0)
      at += static_cast<std::size_t>(n);
    else if (errno != EINTR)
      error_ = errno;
  }
  waiting_.clear();
}

void TopicFileWriter::add(Bytes batch) {
  std::array<std::byte, 5> head;
  ByteWriter out{head};
  out.be(std::uint8_t{record_batch});
  out.be(static_cast<std::uint32_t>(batch.size()));
  write(out.written());
  write(batch);
}

Result<void> TopicFileWriter::finish() {
  const std::array end{std::byte{record_end}};
  write(end);
  flush();
  const Digest digest = chain_;
  write(view(digest));
  flush();
  if (error_ == 0 && (::fsync(fd_) != 0 || std::rename(part_.c_str(), path_.c_str()) != 0)) error_ = errno;
  if (error_ != 0) return Error{Errc::bad_config, path_ + " cannot be written: " + std::strerror(error_)};
  ::close(std::exchange(fd_, -1));
  return {};
}

Result<TopicFile> read_topic_file(const std::string& path) {
  TopicFile file;
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat info {};
  if (fd < 0 || ::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) {
    const std::string why = fd < 0 ? std::strerror(errno) : "it is not a regular file";
    if (fd >= 0) ::close(fd);
    return wrong(path, "cannot be read: " + why);
  }
  file.bytes.resize(static_cast<std::size_t>(info.st_size));
  std::size_t size = 0;
  for (ssize_t n = 1; n > 0 && size < file.bytes.size();
       size += static_cast<std::size_t>(std::max<ssize_t>(n, 0)))
    n = ::read(fd, file.bytes.data() + size, file.bytes.size() - size);
  ::close(fd);
  if (size != file.bytes.size()) return wrong(path, "cannot be read to its end");

  constexpr std::size_t digest_bytes = sizeof(Digest::raw);
  const Bytes all = file.bytes;
  if (all.size() < magic.size() + digest_bytes || text(all.first(magic.size())) != magic)
    return wrong(path, "is not a topic export");
  const Bytes content = all.first(all.size() - digest_bytes);
  Digest chain;
  for (std::size_t at = 0; at < content.size(); at += block_bytes)
    chain = chained(chain, content.subspan(at, std::min(block_bytes, content.size() - at)));
  if (!std::ranges::equal(view(chain), all.last(digest_bytes)))
    return wrong(path, "is damaged or truncated: its digest does not match");

  ByteReader in{content.subspan(magic.size())};
  const auto string_of = [&] { return in.bytes(in.be<std::uint16_t>()); };
  bool good = in.be<std::uint8_t>() == record_head;
  in.array(file.head.network.raw);
  in.array(file.head.topic.raw);
  file.head.name = text(string_of());
  good = wire::decode_contract(string_of(), file.head.contract) && good;
  while (good && in.ok()) {
    const auto kind = in.be<std::uint8_t>();
    if (kind == record_end) break;
    const Bytes bytes = kind == record_batch ? in.bytes(in.be<std::uint32_t>()) : Bytes{};
    const auto batch = wire::parse_batch(bytes, wire::payload_bytes_limit);
    good = batch && wire::signature_holds(fast_crypto(), file.head.network, file.head.topic, *batch);
    if (good) file.batches.push_back(*batch);
  }
  if (!good || !in.done())
    return wrong(path, "contains a batch that is malformed or has an invalid signature");
  return file;
}

}  // namespace boato
