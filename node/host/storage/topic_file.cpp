// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/topic_file.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace boato {
namespace {

constexpr const char* unusable_path = "a file name must not be empty or contain NUL";
constexpr std::string_view magic = "boato-topic-1\n", magic_of_any_version = "boato-topic-";
// Format 2 appends the hold and the note to the header. Only topics that need it are written in it.
constexpr std::string_view extended_magic = "boato-topic-2\n";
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

Bytes TopicFileInput::take(std::size_t size) {
  field_.clear();
  while (field_.size() < size && file_) {  // a length alone allocates no more than one block
    const std::size_t have = field_.size(), more = std::min(block_bytes, size - have);
    field_.resize(have + more);
    file_.read(field_.data() + have, static_cast<std::streamsize>(more));
  }
  if (!file_) return {};
  digest.add(bytes(field_));
  return bytes(field_);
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

Result<std::string> export_target(const std::string& path) {
  return export_target(path, {magic, extended_magic}, "a topic export");
}

Result<std::string> export_target(const std::string& path, const std::vector<std::string_view>& formats,
                                  const std::string& kind) {
  if (path.empty() || path.find('\0') != std::string::npos) return Error{Errc::bad_config, unusable_path};
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::symlink_status(path, error))) return path;
  const std::string target = std::filesystem::canonical(path, error);
  if (error || !std::filesystem::is_regular_file(target, error))
    return wrong(path, "exists and is not a regular file: choose another name");
  TopicFileInput in{target};
  if (in.read_failed()) return wrong(path, std::string{"exists and cannot be read: "} + std::strerror(errno));
  if (in.at_end()) return target;
  if (std::ranges::count(formats, text(in.take(formats.front().size()))) > 0) return target;
  return wrong(path, "exists and is not " + kind + ": remove it first, or choose another name");
}

TopicFileWriter::TopicFileWriter(std::string path, const TopicFileHead& head)
    : path_{std::move(path)}, file_{path_} {
  std::array<std::byte, 1024 + wire::note_bytes_max> room;
  std::array<std::byte, wire::contract_bytes_max> contract_room;
  const Bytes contract = wire::encode_contract(head.contract, contract_room);
  ByteWriter out{room};
  const bool extended = wire::is_extended(head.contract);
  out.bytes(bytes(extended ? extended_magic : magic));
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
  write(out.written());
}

void TopicFileWriter::write(Bytes some) {
  digest_.add(some);
  waiting_ += text(some);
  if (waiting_.size() < block_bytes) return;
  file_.write(waiting_);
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
  const Digest digest = digest_.finish();
  file_.write(waiting_ += text(view(digest)));
  if (!file_.replace()) return wrong(path_, std::string{"cannot be written: "} + std::strerror(errno));
  return {};
}

Result<TopicFileHead> read_topic_file(const std::string& path, const OnFileBatch& on_batch) {
  if (path.empty() || path.find('\0') != std::string::npos) return Error{Errc::bad_config, unusable_path};
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error))
    return wrong(path, "cannot be read: " + (error ? error.message() : "it is not a regular file"));
  TopicFileInput in{path};
  const auto refuse = [&](const std::string& why) {
    if (in.read_failed()) return wrong(path, std::string{"cannot be read: "} + std::strerror(errno));
    return wrong(path, why);
  };
  const auto damaged = [&](const char* why) {
    return refuse(std::string{"is damaged or truncated: "} + (in.ok() ? why : "it ends too early"));
  };
  const std::string first{text(in.take(magic.size()))};
  if (first != magic && first != extended_magic)
    return refuse(first.starts_with(magic_of_any_version) && first.back() == '\n'
                      ? "was written by a newer version of boato"
                      : "is not a topic export");
  TopicFileHead head;
  if (!read_file_head(in, first == extended_magic, head)) return damaged("its header is malformed");
  while (const auto kind = in.number<std::uint8_t>()) {
    const auto size = in.number<std::uint32_t>();
    if (kind != record_batch || size > file_batch_bytes_max) return damaged("a record is malformed");
    const auto batch = wire::parse_batch(in.take(size), wire::payload_bytes_limit);
    if (!batch || !wire::signature_holds(fast_crypto(), head.network, head.topic, *batch))
      return damaged("a batch is malformed, or has a wrong digest or an invalid signature");
    if (const auto taken = on_batch(*batch); !taken) return taken.error();
  }
  const Digest digest = in.digest.finish();
  if (!std::ranges::equal(view(digest), in.take(digest.raw.size())) || !in.at_end())
    return damaged("its digest does not match");
  return head;
}

}  // namespace boato
