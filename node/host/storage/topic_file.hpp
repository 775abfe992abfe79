// SPDX-License-Identifier: Apache-2.0
// The file of an exported topic.
//   "boato-topic-1\n" | record ... | 0 | BLAKE2b-256 over all before |
//   record: 1 | network id 32 | topic id 32 | name length u16 | name | contract length u16 | contract |
//           2 | length u32 | one batch as it was signed |
#pragma once

#include <boato/result.hpp>

#include "overlay/base/crypto.hpp"
#include "overlay/wire/batch.hpp"

#include <cstdint>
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

// Writes beside the file, and gives it its name when all is on disk.
class TopicFileWriter {
 public:
  TopicFileWriter(std::string path, const TopicFileHead& head);
  ~TopicFileWriter();
  TopicFileWriter(const TopicFileWriter&) = delete;
  TopicFileWriter& operator=(const TopicFileWriter&) = delete;
  void add(Bytes batch);
  // Errors: bad_config, with what the system says.
  [[nodiscard]] Result<void> finish();

 private:
  void write(Bytes bytes);
  void flush();
  const std::string path_, part_;
  std::vector<std::byte> waiting_;
  Digest chain_;  // over what was written: hash(chain before, block)
  int fd_ = -1;
  int error_ = 0;
};

// All of a file, checked: its digest, and the signature of each batch.
struct TopicFile {
  TopicFileHead head;
  std::vector<std::byte> bytes;
  std::vector<wire::BatchView> batches;  // views into `bytes`
};
[[nodiscard]] Result<TopicFile> read_topic_file(const std::string& path);

}  // namespace boato
