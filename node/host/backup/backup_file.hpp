// SPDX-License-Identifier: Apache-2.0
// The file of a backup or of an exported queue.
//   "boato-backup-3\n" | records | a length of 0 | the digest of all that precedes it (see TopicFileDigest)
//   record: length u32 | kind, which is its index in Record | its fields (see overlay/queue/codec.hpp)
// Format 1 has no IDs of events, no LastValue and no Summary. Formats 1 and 2 have no Purged.
// Format 4 may declare unsigned topics. Other files are written in format 3, which release 0.4.0 reads.
#pragma once

#include <boato/result.hpp>

#include "node/host/storage/topic_file.hpp"
#include "overlay/queue/message.hpp"

#include <functional>
#include <string>
#include <variant>

namespace boato::backup {

struct Rule {
  Bytes statement;
};

struct Declaration {
  std::string name;
  TopicTag tag;  // the cursors of a queue's binding are named after it
  Contract contract;
  std::uint64_t first_number = 1;  // not in the file
};

// The events and cursors up to the next section belong to this topic.
struct Section {
  std::string_view topic;
};

// Its `topic` is empty unless it is another one of the domain. Its `number` is 0 without a total order.
struct Stored {
  std::uint64_t number = 0;
  std::string_view topic;
  Bytes event;  // in the format of a batch
  EventId id{};
};

// The newest event of a key, which has outlived the retention. It follows the events of its section.
struct LastValue {
  Stored stored;
};

// It follows the events of a section.
struct LastNumber {
  std::uint64_t number = 0;
};

// The newest tombstone that compaction has removed. It follows LastNumber.
struct Purged {
  std::uint64_t number = 0;
};

struct Cursor {
  std::string_view name;
  // The first event that it has not taken: its sequence number, or else its place in the section from 1 on.
  std::uint64_t next = 0;
};

struct Queued {
  std::string_view queue;
  Duration delay{}, ttl{};  // what is left of them
  queue::Message message;
};

// The last record.
struct Summary {
  std::uint64_t began_us = 0, missing = 0;
};

using Record =
    std::variant<Rule, Declaration, Section, Stored, LastNumber, Cursor, Queued, LastValue, Summary, Purged>;

void encode_record(const Record& record, queue::Buffer& buffer);
// The result has views into the bytes.
[[nodiscard]] std::optional<Record> decode_record(Bytes encoded);

// Errors: the first one of the sink.
class FileWriter {
 public:
  explicit FileWriter(ByteSink sink);
  // Selects format 4. It must precede the first record.
  void allow_unsigned_topics();
  void add(const Record& record);
  [[nodiscard]] const Result<void>& state() const { return out_.state(); }
  [[nodiscard]] Result<void> finish();

 private:
  void write_encoded();

  TopicFileOutput out_;
  queue::Buffer encoded_;
  std::string_view magic_;  // empty once it is written
};

// The offsets of consecutive records.
struct Extent {
  std::uint64_t begin = 0, end = 0;
};

// Reads an untrusted file with the memory of one record, and returns its digest. The digest is checked last.
// Errors: bad_config, and those of `on_record`.
using OnRecord = std::function<Result<void>(const Record&, Extent)>;
[[nodiscard]] Result<Digest> read_file(const InputFile& file, const OnRecord& on_record);
// Reads a part of a checked file again.
[[nodiscard]] Result<void> read_extent(const InputFile& file, Extent extent, const OnRecord& on_record);

}  // namespace boato::backup
