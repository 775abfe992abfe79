// SPDX-License-Identifier: Apache-2.0
// The file of an exported topic.
//   "boato-topic-1\n" | record ... | 0 | BLAKE2b-256 over all before |
//   record: 1 | network id 32 | topic id 32 | name length u16 | name | contract length u16 | contract |
//           2 | length u32 | one batch as it was signed |
// Only the file of an unsigned topic, "boato-topic-3\n", may have unsigned batches.
#pragma once

#include <boato/result.hpp>

#include "node/host/base/transfer_files.hpp"
#include "overlay/base/crypto.hpp"
#include "overlay/wire/batch.hpp"

#include <cstdint>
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
  // It digests only a file that it reads from the start.
  explicit TopicFileInput(const InputFile& file, std::uint64_t offset = 0)
      : fd_{file.handle.get()}, offset_{offset}, digests_{offset == 0} {}

  // The view holds until the next call.
  Bytes take(std::size_t size);
  template <class Number>
  Number number() {
    return ByteReader{take(sizeof(Number))}.be<Number>();
  }
  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] int read_error() const { return error_; }
  [[nodiscard]] bool at_end() { return !fill(1) && error_ == 0; }
  [[nodiscard]] std::uint64_t offset() const { return offset_; }

  TopicFileDigest digest;

 private:
  [[nodiscard]] bool fill(std::size_t size);

  int fd_, error_ = 0;
  std::uint64_t offset_;
  std::string buffer_;
  std::size_t taken_ = 0;  // of the buffer
  bool digests_, ok_ = true;
};

// Writes a file in blocks, and ends it with its digest. Errors: the first one of the sink.
class TopicFileOutput {
 public:
  explicit TopicFileOutput(ByteSink sink) : sink_{std::move(sink)} {}
  void write(Bytes some);
  [[nodiscard]] const Result<void>& state() const { return state_; }
  [[nodiscard]] Result<void> finish();

 private:
  ByteSink sink_;
  Result<void> state_;
  std::string waiting_;
  TopicFileDigest digest_;
};

// Errors: those of the sink.
class TopicFileWriter {
 public:
  TopicFileWriter(ByteSink sink, const TopicFileHead& head);
  [[nodiscard]] Result<void> add(Bytes batch);
  [[nodiscard]] Result<void> finish();

 private:
  TopicFileOutput out_;
};

// Reads an untrusted file with the memory of one batch. `on_batch` gets each batch whose signature holds, and
// may end the reading with an error. The digest is checked last. Errors: bad_config.
using OnFileBatch = std::function<Result<void>(const wire::BatchView&)>;
[[nodiscard]] Result<TopicFileHead> read_topic_file(const InputFile& file, const OnFileBatch& on_batch);

}  // namespace boato
