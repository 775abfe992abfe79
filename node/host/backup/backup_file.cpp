// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/backup_file.hpp"

#include "overlay/base/text.hpp"
#include "overlay/wire/contract.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace boato::backup {
namespace {

constexpr std::string_view file_magic = "boato-backup-1\n", any_version = "boato-backup-";
constexpr std::size_t flush_bytes = std::size_t{1} << 20;
constexpr std::size_t record_bytes_max = wire::payload_bytes_limit + flush_bytes;
constexpr std::size_t length_bytes = sizeof(std::uint32_t);

void write_fields(queue::Writer& out, const Rule& rule) { out.blob(rule.statement); }
void write_fields(queue::Writer& out, const Section& section) { out.text(section.topic); }
void write_fields(queue::Writer& out, const LastNumber& last) { out.number(last.number); }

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
  queue::Message{stored.event}.write(out);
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
  in.require(is_topic_pattern(declaration.name));
  return declaration;
}

Record read_record(queue::Reader& in) {
  switch (in.at_most(std::variant_size_v<Record> - 1)) {
    case 0: return Rule{in.blob()};
    case 1: return read_declaration(in);
    case 2: return Section{in.text()};
    case 3: return Stored{in.number(), in.text(), queue::Message::read(in).event};
    case 4: return LastNumber{in.number()};
    case 5: return Cursor{in.text(), in.number()};
    default: return Queued{in.text(), in.duration(), in.duration(), queue::Message::read(in)};
  }
}

Error file_error(const std::string& path, const std::string& why) {
  return {Errc::bad_config, path + ' ' + why};
}

}  // namespace

Result<std::string> file_target(const std::string& path) {
  return export_target(path, {file_magic}, "a backup or a queue export");
}

FileWriter::FileWriter(std::string path) : path_{std::move(path)}, file_{path_} {
  queue::Writer{waiting_}.raw(bytes(file_magic));
}

void FileWriter::add(const Record& record) {
  const std::size_t start = waiting_.size();
  waiting_.resize(start + length_bytes);
  queue::Writer out{waiting_};
  out.number(record.index());
  std::visit([&](const auto& fields) { write_fields(out, fields); }, record);
  put_be(waiting_.data() + start, static_cast<std::uint32_t>(waiting_.size() - start - length_bytes));
  if (waiting_.size() >= flush_bytes) flush();
}

void FileWriter::flush() {
  digest_.add(waiting_);
  file_.write(text(Bytes{waiting_}));
  waiting_.clear();
}

Result<void> FileWriter::finish() {
  waiting_.resize(waiting_.size() + length_bytes);
  flush();
  const Digest digest = digest_.finish();
  file_.write(text(view(digest)));
  if (!file_.replace()) return file_error(path_, std::string{"cannot be written: "} + std::strerror(errno));
  return {};
}

Result<Digest> read_file(const std::string& path, const OnRecord& on_record) {
  std::error_code error;
  if (path.find('\0') != std::string::npos || !std::filesystem::is_regular_file(path, error))
    return file_error(path, "cannot be read: " + (error ? error.message() : "it is not a regular file"));
  TopicFileInput in{path};
  const auto refuse = [&](const std::string& why) {
    return file_error(path, in.read_failed() ? std::string{"cannot be read: "} + std::strerror(errno) : why);
  };
  if (const std::string_view first = text(in.take(file_magic.size())); first != file_magic)
    return refuse(first.starts_with(any_version) ? "was written by a newer version of boato"
                                                 : "is neither a backup nor a queue export");
  while (const auto size = in.number<std::uint32_t>()) {
    queue::Reader fields{in.take(size <= record_bytes_max ? size : 0)};
    const Record record = read_record(fields);
    if (!fields.done())
      return refuse(in.ok() ? "is damaged: a record is malformed" : "is truncated: it ends too early");
    if (const auto taken = on_record(record); !taken) return taken.error();
  }
  const Digest digest = in.digest.finish();
  if (!std::ranges::equal(view(digest), in.take(digest.raw.size())) || !in.at_end())
    return refuse(in.ok() ? "is damaged: its digest does not match" : "is truncated: it ends too early");
  return digest;
}

}  // namespace boato::backup
