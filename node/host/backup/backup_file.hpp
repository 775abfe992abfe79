// SPDX-License-Identifier: Apache-2.0
// The file of a backup or of an exported queue.
//   "boato-backup-1\n" | records | a length of 0 | the digest of all that precedes it (see TopicFileDigest)
//   record: length u32 | kind, which is its index in Record | its fields (see overlay/queue/codec.hpp)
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
};

// It follows the events of a section.
struct LastNumber {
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

using Record = std::variant<Rule, Declaration, Section, Stored, LastNumber, Cursor, Queued>;

[[nodiscard]] inline std::string file_in(const std::string& folder) { return folder + "/overlay.backup"; }
// Refuses to replace a file that is neither empty nor of this format. Returns its path after symbolic links.
[[nodiscard]] Result<std::string> file_target(const std::string& path);

// The file gets its name when it is complete and on disk.
class FileWriter {
 public:
  explicit FileWriter(std::string path);
  void add(const Record& record);
  // Errors: bad_config.
  [[nodiscard]] Result<void> finish();

 private:
  void flush();

  const std::string path_;
  NewFile file_;
  queue::Buffer waiting_;
  TopicFileDigest digest_;
};

// Reads an untrusted file with the memory of one record, and returns its digest. The digest is checked last.
// Errors: bad_config, and those of `on_record`.
using OnRecord = std::function<Result<void>(const Record&)>;
[[nodiscard]] Result<Digest> read_file(const std::string& path, const OnRecord& on_record);

}  // namespace boato::backup
