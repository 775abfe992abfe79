// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/topic_file.hpp"

#include "node/host/base/transfer_formats.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace boato {
namespace {

constexpr std::string_view magic = topic_export_magics[0], magic_of_any_version = "boato-topic-";
// Format 2 appends the hold and the note to the header. Only topics that need it are written in it.
constexpr std::string_view extended_magic = topic_export_magics[1];
// Format 3 is format 2 for an unsigned topic.
constexpr std::string_view unsigned_magic = topic_export_magics[2];
constexpr std::size_t block_bytes = std::size_t{1} << 20;  // hashed and written at a time
constexpr std::size_t file_batch_bytes_max = wire::payload_bytes_limit + block_bytes;
enum Record : std::uint8_t { record_end = 0, record_head = 1, record_batch = 2 };

Error wrong(const std::string& path, const std::string& why) { return {Errc::bad_config, path + " " + why}; }

bool read_file_head(TopicFileInput& in, bool extended, TopicFileHead& head) {
  if (in.number<std::uint8_t>() != record_head) return false;
  ByteReader{in.take(head.network.raw.size())}.array(head.network.raw);
  ByteReader{in.take(head.topic.raw.size())}.array(head.topic.raw);
  head.name = text(in.take(in.number<std::uint16_t>()));
  if (!wire::decode_contract(in.take(in.number<std::uint16_t>()), head.contract)) return false;
  if (extended) {
    head.contract.hold = Hold{in.number<std::uint8_t>()};
    head.contract.note = text(in.take(in.number<std::uint16_t>()));
  }
  return wire::is_contract(head.contract) && is_topic_pattern(head.name);
}

}  // namespace

// A length alone allocates no more than one read.
bool TopicFileInput::fill(std::size_t size) {
  constexpr std::size_t read_bytes = std::size_t{64} << 10;
  while (buffer_.size() - taken_ < size) {
    buffer_.erase(0, std::exchange(taken_, 0));
    const std::size_t have = buffer_.size();
    buffer_.resize(have + read_bytes);
    const ssize_t got = ::pread(fd_, buffer_.data() + have, read_bytes, static_cast<off_t>(offset_ + have));
    if (got < 0 && errno != EINTR) error_ = errno;
    buffer_.resize(have + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
    if (got == 0 || error_ != 0) return false;
  }
  return true;
}

Bytes TopicFileInput::take(std::size_t size) {
  ok_ = ok_ && fill(size);
  if (!ok_) return {};
  const Bytes field = bytes(buffer_).subspan(taken_, size);
  taken_ += size;
  offset_ += size;
  if (digests_) digest.add(field);
  return field;
}

void TopicFileDigest::add(Bytes bytes) {
  while (!bytes.empty()) {
    const Bytes part = bytes.first(std::min(bytes.size(), block_bytes - block_.size()));
    block_.insert(block_.end(), part.begin(), part.end());
    bytes = bytes.subspan(part.size());
    if (block_.size() == block_bytes) static_cast<void>(finish());
  }
}

Digest TopicFileDigest::finish() {
  const std::array parts{view(chain_), Bytes{block_}};
  if (!block_.empty()) chain_ = fast_crypto().hash(personal("boato/1 file"), parts);
  block_.clear();
  return chain_;
}

void TopicFileOutput::write(Bytes some) {
  if (!state_) return;
  digest_.add(some);
  waiting_ += text(some);
  if (waiting_.size() < block_bytes) return;
  state_ = sink_(waiting_);
  waiting_.clear();
}

Result<void> TopicFileOutput::finish() {
  const Digest digest = digest_.finish();
  return state_ ? sink_(waiting_ += text(view(digest))) : state_;
}

TopicFileWriter::TopicFileWriter(ByteSink sink, const TopicFileHead& head) : out_{std::move(sink)} {
  std::array<std::byte, 1024 + wire::note_bytes_max> room;
  std::array<std::byte, wire::contract_bytes_max> contract_room;
  const Bytes contract = wire::encode_contract(head.contract, contract_room);
  ByteWriter out{room};
  const bool is_unsigned = wire::is_unsigned(head.contract);
  const bool extended = is_unsigned || wire::is_extended(head.contract);
  out.bytes(bytes(is_unsigned ? unsigned_magic : extended ? extended_magic : magic));
  out.be(std::uint8_t{record_head});
  out.bytes(view(head.network));
  out.bytes(view(head.topic));
  out.be(static_cast<std::uint16_t>(head.name.size()));
  out.bytes(bytes(head.name));
  out.be(static_cast<std::uint16_t>(contract.size()));
  out.bytes(contract);
  if (extended) {
    out.be(static_cast<std::uint8_t>(head.contract.hold));
    out.be(static_cast<std::uint16_t>(head.contract.note.size()));
    out.bytes(bytes(head.contract.note));
  }
  out_.write(out.written());
}

Result<void> TopicFileWriter::add(Bytes batch) {
  std::array<std::byte, 5> head;
  ByteWriter out{head};
  out.be(std::uint8_t{record_batch});
  out.be(static_cast<std::uint32_t>(batch.size()));
  out_.write(out.written());
  out_.write(batch);
  return out_.state();
}

Result<void> TopicFileWriter::finish() {
  const std::array end{std::byte{record_end}};
  out_.write(end);
  return out_.finish();
}

Result<TopicFileHead> read_topic_file(const InputFile& file, const OnFileBatch& on_batch) {
  TopicFileInput in{file};
  const auto refuse = [&](const std::string& why) {
    return wrong(file.name, in.read_error() != 0
                                ? std::string{"cannot be read: "} + std::strerror(in.read_error())
                                : why);
  };
  const auto damaged = [&](const char* why) {
    return refuse(std::string{"is damaged or truncated: "} + (in.ok() ? why : "it ends too early"));
  };
  const std::string first{text(in.take(magic.size()))};
  if (std::ranges::count(topic_export_magics, first) == 0)
    return refuse(first.starts_with(magic_of_any_version) && first.back() == '\n'
                      ? "was written by a newer version of boato"
                      : "is not a topic export");
  TopicFileHead head;
  if (!read_file_head(in, first != magic, head) ||
      wire::is_unsigned(head.contract) != (first == unsigned_magic))
    return damaged("its header is malformed");
  while (const auto kind = in.number<std::uint8_t>()) {
    const auto size = in.number<std::uint32_t>();
    if (kind != record_batch || size > file_batch_bytes_max) return damaged("a record is malformed");
    const auto batch = wire::parse_batch(in.take(size), wire::payload_bytes_limit);
    if (!batch || !wire::is_authentic(fast_crypto(), head.network, head.topic, head.contract.signing, *batch))
      return damaged("a batch is malformed, or has a wrong digest or an invalid signature");
    if (const auto taken = on_batch(*batch); !taken) return taken.error();
  }
  const Digest digest = in.digest.finish();
  if (!std::ranges::equal(view(digest), in.take(digest.raw.size())) || !in.at_end())
    return damaged("its digest does not match");
  return head;
}

}  // namespace boato
