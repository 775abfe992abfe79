// SPDX-License-Identifier: Apache-2.0
// The file of an exported topic.
//   "boato-topic-1\n" | record ... | 0 | BLAKE2b-256 over all before |
//   record: 1 | network id 32 | topic id 32 | name length u16 | name | contract length u16 | contract |
//           2 | length u32 | one batch as it was signed |
#pragma once

#include <boato/result.hpp>

#include "node/host/base/durable_files.hpp"
#include "overlay/base/crypto.hpp"
#include "overlay/wire/batch.hpp"

#include <cstdint>
#include <fstream>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct TopicFileHead {
  NetworkId network;
  TopicId topic;
  std::string name;
  Contract contract;
};

// The digest of a file is chained over its blocks, so it needs the memory of one block.
class TopicFileDigest {
 public:
  void add(Bytes bytes);
  [[nodiscard]] Digest finish();

 private:
  std::vector<std::byte> block_;
  Digest chain_;  // hash(chain before, block)
};

// Reads the fields of a file and digests them. Beyond the end of the file, all fields are empty.
class TopicFileInput {
 public:
  explicit TopicFileInput(const std::string& path) : file_{path, std::ios::binary} {}

  // The view holds until the next call.
  Bytes take(std::size_t size);
  template <class Number>
  Number number() {
    return ByteReader{take(sizeof(Number))}.be<Number>();
  }
  [[nodiscard]] bool ok() const { return !file_.fail(); }
  [[nodiscard]] bool read_failed() const { return file_.bad() || !file_.is_open(); }
  [[nodiscard]] bool at_end() { return file_.peek() == std::ifstream::traits_type::eof(); }

  TopicFileDigest digest;

 private:
  std::ifstream file_;
  std::string field_;
};

// The file that an export to `path` writes, after symbolic links. Errors: bad_config, if that file exists and
// is neither empty nor an earlier export.
[[nodiscard]] Result<std::string> export_target(const std::string& path);
// The same for files that begin with one of `formats`, which have one length. `kind` names such a file.
[[nodiscard]] Result<std::string> export_target(const std::string& path,
                                                const std::vector<std::string_view>& formats,
                                                const std::string& kind);

// Writes beside the file, and gives it its name when all is on disk.
class TopicFileWriter {
 public:
  TopicFileWriter(std::string path, const TopicFileHead& head);
  void add(Bytes batch);
  // Errors: bad_config, with what the system says.
  [[nodiscard]] Result<void> finish();

 private:
  void write(Bytes bytes);

  const std::string path_;
  NewFile file_;
  std::string waiting_;
  TopicFileDigest digest_;
};

// Reads an untrusted file with the memory of one batch. `on_batch` gets each batch whose signature holds, and
// may end the reading with an error. The digest is checked last. Errors: bad_config.
using OnFileBatch = std::function<Result<void>(const wire::BatchView&)>;
[[nodiscard]] Result<TopicFileHead> read_topic_file(const std::string& path, const OnFileBatch& on_batch);

}  // namespace boato
