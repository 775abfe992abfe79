// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/backup_file.hpp"

#include "node/host/base/transfer_formats.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace boato::backup {
namespace {

constexpr std::string_view file_magic = backup_magics[2], magic_with_unsigned = backup_magics[3],
                           any_version = "boato-backup-";
constexpr std::uint64_t number_max = std::uint64_t{1} << 60;
constexpr std::size_t record_bytes_max = wire::payload_bytes_limit + (std::size_t{1} << 20);

void write_fields(queue::Writer& out, const Rule& rule) { out.blob(rule.statement); }
void write_fields(queue::Writer& out, const Section& section) { out.text(section.topic); }
void write_fields(queue::Writer& out, const LastNumber& last) { out.number(last.number); }
void write_fields(queue::Writer& out, const Purged& purged) { out.number(purged.number); }

void write_fields(queue::Writer& out, const Declaration& declaration) {
  const Contract& contract = declaration.contract;
  std::array<std::byte, wire::contract_bytes_max> room{};
  out.text(declaration.name);
  out.blob(wire::encode_contract(contract, room));
  out.numbers(declaration.tag.raw(), contract.hold, contract.min_replicas);
  out.text(contract.note);
  out.text(contract.place);
}

void write_fields(queue::Writer& out, const Stored& stored) {
  out.number(stored.number);
  out.text(stored.topic);
  queue::Message{stored.event, stored.id}.write(out);
}

void write_fields(queue::Writer& out, const LastValue& value) { write_fields(out, value.stored); }
void write_fields(queue::Writer& out, const Summary& summary) {
  out.numbers(summary.began_us, summary.missing);
}

void write_fields(queue::Writer& out, const Cursor& cursor) {
  out.text(cursor.name);
  out.number(cursor.next);
}

void write_fields(queue::Writer& out, const Queued& queued) {
  out.text(queued.queue);
  out.duration(queued.delay);
  out.duration(queued.ttl);
  queued.message.write(out);
}

Declaration read_declaration(queue::Reader& in) {
  Declaration declaration{std::string{in.text()}, {}, {}};
  Contract& contract = declaration.contract;
  in.require(wire::decode_contract(in.blob(), contract));
  declaration.tag = TopicTag{in.number()};
  contract.hold = in.choice(Hold::checkpoint);
  contract.min_replicas = static_cast<std::uint32_t>(in.at_most(UINT32_MAX));
  contract.note = in.text();
  contract.place = in.text();
  in.require(is_topic_pattern(declaration.name) && wire::is_contract(contract));
  return declaration;
}

Stored read_stored(queue::Reader& in) {
  const std::uint64_t number = in.at_most(number_max);
  const std::string_view topic = in.text();
  const queue::Message message = queue::Message::read(in);
  return {number, topic, message.event, message.id};
}

Record read_record(queue::Reader& in) {
  switch (in.at_most(std::variant_size_v<Record> - 1)) {
    case 0: return Rule{in.blob()};
    case 1: return read_declaration(in);
    case 2: return Section{in.text()};
    case 3: return read_stored(in);
    case 4: return LastNumber{in.at_most(number_max)};
    case 5: return Cursor{in.text(), in.number()};
    case 6: return Queued{in.text(), in.duration(), in.duration(), queue::Message::read(in)};
    case 7: return LastValue{read_stored(in)};
    case 8: return Summary{in.at_most(number_max), in.number()};
    default: return Purged{in.at_most(number_max)};
  }
}

Error file_error(const InputFile& file, const TopicFileInput& in, const std::string& why) {
  return {
      Errc::bad_config,
      file.name + ' ' +
          (in.read_error() != 0 ? std::string{"cannot be read: "} + std::strerror(in.read_error()) : why)};
}

Error damage_error(const InputFile& file, const TopicFileInput& in, const std::string& what) {
  return file_error(file, in, in.ok() ? "is damaged: " + what : "is truncated: it ends too early");
}

Result<void> read_records(const InputFile& file, TopicFileInput& in, std::optional<std::uint64_t> end,
                          const OnRecord& on_record) {
  for (std::uint64_t begin = in.offset(); !end || begin < *end; begin = in.offset()) {
    const auto size = in.number<std::uint32_t>();
    if (size == 0 && !end) break;
    const auto record = decode_record(in.take(size <= record_bytes_max ? size : 0));
    if (!record) return damage_error(file, in, "a record is malformed");
    if (auto taken = on_record(*record, {begin, in.offset()}); !taken) return taken;
  }
  return {};
}

}  // namespace

void encode_record(const Record& record, queue::Buffer& buffer) {
  buffer.clear();
  queue::Writer out{buffer};
  out.number(record.index());
  std::visit([&](const auto& fields) { write_fields(out, fields); }, record);
}

std::optional<Record> decode_record(Bytes encoded) {
  queue::Reader fields{encoded};
  Record record = read_record(fields);
  if (!fields.done()) return std::nullopt;
  return record;
}

FileWriter::FileWriter(ByteSink sink) : out_{std::move(sink)}, magic_{file_magic} {}

void FileWriter::allow_unsigned_topics() {
  BOATO_CHECK(!magic_.empty());
  magic_ = magic_with_unsigned;
}

void FileWriter::write_encoded() {
  out_.write(bytes(std::exchange(magic_, {})));
  std::array<std::byte, sizeof(std::uint32_t)> length{};
  put_be(length.data(), static_cast<std::uint32_t>(encoded_.size()));
  out_.write(length);
  out_.write(encoded_);
}

void FileWriter::add(const Record& record) {
  encode_record(record, encoded_);
  write_encoded();
}

Result<void> FileWriter::finish() {
  encoded_.clear();
  write_encoded();
  return out_.finish();
}

Result<Digest> read_file(const InputFile& file, const OnRecord& on_record) {
  TopicFileInput in{file};
  if (const std::string_view first = text(in.take(file_magic.size()));
      std::ranges::count(backup_magics, first) == 0)
    return file_error(file, in,
                      first.starts_with(any_version) ? "was written by a newer version of boato"
                                                     : "is neither a backup nor a queue export");
  if (const auto read = read_records(file, in, std::nullopt, on_record); !read) return read.error();
  const Digest digest = in.digest.finish();
  if (!std::ranges::equal(view(digest), in.take(digest.raw.size())) || !in.at_end())
    return damage_error(file, in, "its digest does not match");
  return digest;
}

Result<void> read_extent(const InputFile& file, Extent extent, const OnRecord& on_record) {
  TopicFileInput in{file, extent.begin};
  return read_records(file, in, extent.end, on_record);
}

}  // namespace boato::backup
